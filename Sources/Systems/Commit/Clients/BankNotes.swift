import ProtocolKit

extension SystemNotes {
    private static let testAccounts = """
        With `--connect`, use test accounts. After the load, 64 of them are emptied and paid back, to test \
        the check of funds. So are those of aborted or unanswered transfers. Accounts with over 10,000 are spared.
        """

    /// The load, the verdict and the commands that all banks share.
    static let bankLoad = SystemNotes(
        behaviour: [
            """
            A `transfer` moves money between two participants, and a `local` one stays within one. A `payout` pays \
            seven accounts.
            """,
            "An `overdraft` asks for more money than the payer has. An `audit` adds up all accounts.",
            """
            The usual reasons after `ABORTED` are `insufficient-funds`, `no-such-account`, `lock-conflict` and \
            `participant-unavailable`.
            """,
        ],
        verdict: [
            "`atomic` holds if the final balances show all of each committed transfer, and no part of an aborted one.",
            """
            `no-overdraft` holds if no `overdraft` commits, no account ends below zero, and none has paid more than \
            it can have had by then. Under `compensated`, it is `unknown` if only an aborted transfer's money \
            covers a payment.
            """,
            """
            `no-overdraft` is left out unless it is violated, or an `overdraft` was refused for lack of funds and a \
            transfer committed. With `--connect`, it is also left out for a saga, and if the load's aborts are too rare \
            to test.
            """,
            """
            `true-refusals` appears only if a transfer was refused for an account or for funds that were there. It is \
            `unknown` if money that arrived late could explain that.
            """,
            """
            If over 20 unanswered transfers are connected by their accounts, the verdict is `unknown`. More accounts \
            help.
            """,
            """
            With `--connect`, the run reads the balances first. Other clients may use the bank before the run, but not \
            during it.
            """,
            testAccounts,
        ],
        leavesOut: [
            """
            Accounts aren't replicated. A transaction is one request, so a client can't read before it decides what to \
            write.
            """
        ],
        limits: [
            "Account numbers are below 16,777,216. One command pays or reads at most 1,000 accounts.",
            "A coordinator with 65,536 transactions under way answers `BUSY`.",
        ],
        commands: [
            "OPEN first count balance":
                "`COMMITTED`. Accounts that are open stay as they are.",
            "TRANSFER id from to amount [count]":
                "`COMMITTED`, or `ABORTED` and a reason. Each of `count` accounts from `to` on gets the amount.",
            "BALANCE account":
                "The account's balance, in an array.",
            "BALANCES first count":
                "The balances of `count` accounts.",
            "AUDIT":
                "The sum of each participant's accounts.",
        ])

    /// What the protocols that hold locks until the outcome share.
    static let lockingBank = SystemNotes(
        behaviour: [
            """
            A participant that has voted yes keeps its locks until it learns the outcome. Reports count an overdue \
            outcome under `blocked votes`.
            """,
            """
            The upper 32 bits of a transfer's id name a user, and the lower 32 bits count that user's transfers. An id \
            that has committed for the same payer gets `ABORTED duplicate-id`.
            """,
            "The id 0 can be repeated, but `OUTCOME` can't ask about it.",
            """
            Send `OUTCOME` only after you have stopped waiting for the answer. It aborts a transfer that has no vote \
            yet.
            """,
            """
            `RESOLVE` can create or lose money, because the coordinator may have decided otherwise. Decide alike at \
            all participants.
            """,
            "`INDOUBT` shows a wrong decision as `WRONGLY-COMMITTED` or `WRONGLY-ABORTED`, even after a restart.",
        ],
        verdict: [
            "`money-conserved` holds if every audit finds the same sum.",
            """
            `isolated` holds if no audit sees a transfer half done. It is left out unless an audit ran during a \
            transfer that committed.
            """,
            "Audits are the only test of isolation. They don't show every anomaly that serializability forbids.",
        ],
        limits: [
            """
            A participant remembers the newest 64 ids of each of 65,536 users. An older id gets `ABORTED \
            forgotten-id`, which says nothing about its first use.
            """
        ],
        commands: [
            "OUTCOME id from":
                "`COMMITTED`, `PENDING`, or `ABORTED not-done` if the transfer will never happen.",
            "INDOUBT":
                "At a participant: its transactions in doubt, with their numbers and locked accounts.",
            "RESOLVE transaction COMMIT":
                "At a participant: commits a transaction in doubt by hand.",
            "RESOLVE transaction ABORT":
                "At a participant: aborts a transaction in doubt by hand.",
            "FORGET transaction":
                "At a participant: removes a wrong decision from the list of `INDOUBT`.",
        ])

    /// What the protocols without locks share.
    static let longLivedBank = SystemNotes(
        behaviour: [
            """
            The bank's load, commands and limits are those of `2pc`. `OUTCOME` and the commands for transactions in \
            doubt don't exist here.
            """,
            """
            `AUDIT` misses money in transit. A record has the share of wrong sums as `dirty_audits_share`, and the \
            mean time in transit as `half_done_ns`.
            """,
            "`BALANCES` waits for all transactions that began before it, so it is exact on an idle bank.",
            """
            A transaction that waits for a participant holds up all later answers on its connection. After a timeout, \
            open a new connection.
            """,
        ],
        verdict: [
            """
            Once all transfers have ended, each must have happened as a whole or not at all. Overdrafts are checked as \
            for `2pc`, and isolation isn't checked.
            """,
            testAccounts,
        ])

    /// The commands for transactions that wait for an operator.
    static let parking = SystemNotes(
        commands: [
            "PARKED":
                "The numbers of the node's transactions that wait for an operator.",
            "RETRY number":
                "`COMMITTED` once the parked transaction has ended, or `ABORTED parked`.",
        ])
}

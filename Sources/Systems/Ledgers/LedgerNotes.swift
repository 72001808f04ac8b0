import KeyValue
import ProtocolKit

extension SystemNotes {
    private static let byzantineLedger: SystemNotes =
        keyValueStore
        + SystemNotes(
            behaviour: [
                """
                Of n replicas, f = ⌊(n − 1) / 3⌋ may be Byzantine. The options `twins` and `silent` make such \
                replicas.
                """,
                """
                The load sends each transaction to all replicas, reads too. It takes a result that f + 1 replicas \
                have proved with signed receipts.
                """,
                "A Redis client trusts the one replica that it asks.",
                "Signatures take most of the processor time. In the simulator they take no virtual time.",
            ],
            verdict: [
                """
                `simulate` also checks that honest replicas decide one header for each height. With more than f twins \
                it can find a fork.
                """
            ],
            leavesOut: [
                """
                Keys follow from the replicas' numbers, so that runs can be repeated. A served cluster is therefore \
                not secure.
                """,
                """
                Clients don't sign, so a faulty replica could invent transactions. Products pay for one more \
                signature on each transaction.
                """,
                "The members are fixed, and a replica that has lost its log can't be replaced.",
            ],
            limits: [
                "It needs OpenSSL 3.",
                "A block has at most 1 MiB and one more transaction.",
                "A replica remembers the transactions of 16,384 clients.",
            ])

    static let pbft: SystemNotes =
        byzantineLedger
        + SystemNotes(
            leavesOut: [
                "Votes are signed, where the paper's faster form uses MACs.",
                "One block is in flight at a time. There is no tentative execution and no shortcut for reads.",
            ])

    static let hotStuff: SystemNotes =
        byzantineLedger
        + SystemNotes(
            behaviour: [
                "Three certified blocks in a row decide the first. So a transaction that is alone needs four blocks."
            ],
            leavesOut: [
                "The leader doesn't rotate. It stays until its view times out.",
                """
                Certificates are lists of signatures, not threshold signatures. So the messages are linear in n, but \
                the signature checks aren't.
                """,
            ])

    static let proofOfWork = SystemNotes(
        behaviour: [
            "Each client has 64 operations in flight by default. `pay-again` tries to spend a confirmed coin again.",
            "The report has the share of stale blocks and the deepest reorganisation, as node 0 saw them.",
            """
            With `attack=double-spend`, the attacker publishes its secret fork once that is longer and its payment is \
            confirmed. It gives up when over 20 blocks behind.
            """,
            """
            The column `won` is the share of double spends that succeeded. For z confirmations and a share q < ½ of \
            the hash rate, expect 2 P(Binomial(2z − 1, q) ≥ z) (Grunspan & Pérez-Marco 2017).
            """,
            """
            With `attack=selfish`, the attacker withholds blocks to waste those of the others. Its expected share is \
            equation 8 of Eyal & Sirer 2014.
            """,
        ],
        verdict: [
            "`correct` means that no coin of the load was confirmed for two payees.",
            """
            `correct, not final` means that confirmed blocks were undone. Finality is only probable, so the exit code \
            stays 0.
            """,
            "`simulate` makes no partitions by default, because both sides of a long partition confirm payments.",
        ],
        leavesOut: [
            "Headers hold no work, so a lying miner could make up a proof. The difficulty never changes.",
            "Payments have no signatures, amounts or fees.",
        ],
        limits: [
            "It needs OpenSSL 3.",
            "A miner keeps all blocks, and stops at 1 GiB.",
            "A miner that is cut off from all its peers stops mining.",
        ],
        commands: [
            "PAY coin payee": """
            The payee that got the coin, the block's height and a proof, once a payment of the coin is `depth` \
            blocks deep. Coins and payees are integers.
            """
        ])
}

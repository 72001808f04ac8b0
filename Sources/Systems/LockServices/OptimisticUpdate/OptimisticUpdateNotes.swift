import ProtocolKit

extension SystemNotes {
    static let optimisticUpdate = SystemNotes(
        behaviour: [
            """
            The client reads a number from a `raft` cluster, and adds 1 by compare-and-set. After a conflict it pauses \
            and retries.
            """,
            "Each attempt costs 8 delays and 4(N − 1) messages.",
        ],
        verdict: [
            "The verdict says whether an update was lost."
        ],
        leavesOut: [
            "The paper's transactions over several objects. An update has one key."
        ])
}

import ProtocolKit

extension SystemNotes {
    /// The notes that the sharded store and the hash tables share.
    static let placedData = SystemNotes(
        behaviour: [
            "All nodes run from the start. A fault such as `2s join spare` or `2s leave 1` changes the members."
        ],
        leavesOut: [
            "`DEL` and all other commands about keys. So `run --connect` leaves its keys behind."
        ],
        limits: [
            "A key has up to 64 KiB, and a value up to 8 MiB."
        ],
        commands: [
            "GET key": "The value, or null.",
            "SET key value": "`OK`.",
        ])
}

import ProtocolKit

extension SystemNotes {
    /// The notes of a system that only reads and writes keys.
    package static let keyValueRegisters = SystemNotes(
        limits: [
            "A key has at most 64 KiB, and a value at most 8 MiB."
        ],
        commands: [
            "GET key": "The value, or null.",
            "SET key value": "`OK`. It takes no options, such as an expiry.",
        ])

    /// The notes of a system that has all commands of the key-value store.
    package static let keyValueStore: SystemNotes =
        keyValueRegisters
        + SystemNotes(
            commands: [
                "DEL key": "1 if the key existed, otherwise 0.",
                "SETNX key value": "1 if the key was absent and is now set, otherwise 0.",
                "CAS key expected new": "1 if the key had the expected value and now has the new one, otherwise 0.",
                "INCRBY key increment": "The new number. `INCR`, `DECR` and `DECRBY` work too.",
                "APPEND key value": "The new length.",
            ])
}

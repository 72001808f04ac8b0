import Foundation

/// Servers on loopback that speak a real product's protocol, with their data in memory. They are written in Python, in
/// the folder `products`.
enum LyingProduct {
    /// One way in which the servers break a promise.
    struct Lie: Sendable {
        /// Its name in the servers' code.
        let name: String
        /// The properties that it breaks, as verdicts name them.
        let breaks: Set<String>

        init(_ name: String, breaks: String...) { (self.name, self.breaks) = (name, Set(breaks)) }
    }

    /// The lies about each system. The name of a system begins with that of its product.
    static let lies: [String: [Lie]] = [
        "etcd": store, "consul": store, "postgresql": store, "redis": store,
        "zookeeper": [
            Lie("lost-write", breaks: "writes-kept"), Lie("stale-read", breaks: "writes-kept"),
            Lie("invented-value", breaks: "sequential"),
        ],
        "etcd-lock": fencedLock, "zookeeper-lock": fencedLock, "consul-lock": lock, "postgresql-lock": lock,
        "redis-server-lock": lock, "redis-server-redlock": lock,
        "etcd-watch": [
            Lie("dropped-event", breaks: "complete"), Lie("latest-event-only", breaks: "complete"),
            Lie("gap-after-reconnect", breaks: "complete"), Lie("wrong-event", breaks: "ordered"),
            Lie("replayed-event", breaks: "ordered"), Lie("swapped-events", breaks: "ordered"),
            Lie("reversed-history", breaks: "ordered"), Lie("false-compaction", breaks: "complete"),
            Lie("short-compaction", breaks: "complete"), Lie("event-as-deletion", breaks: "ordered"),
            Lie("event-of-other-key", breaks: "ordered"),
        ],
        "zookeeper-watch": [
            Lie("dropped-event", breaks: "ordered"), Lie("stale-read", breaks: "ordered"),
            Lie("invented-value", breaks: "ordered"), Lie("replayed-event", breaks: "ordered"),
            Lie("event-as-deletion", breaks: "ordered"),
        ],
        "postgresql-2pc": [
            Lie("lost-commit", breaks: "atomic"), Lie("overdraft", breaks: "no-overdraft"),
        ],
        "postgresql-txn": [
            Lie("lost-commit", breaks: "snapshot-isolation"), Lie("lost-update", breaks: "snapshot-isolation"),
        ],
    ]

    private static let store = ["lost-write", "stale-read", "invented-value"].map { Lie($0, breaks: "linearizable") }
    private static let lock = ["double-grant", "lost-lock"].map { Lie($0, breaks: "mutual-exclusion") }
    private static let fencedLock = lock + [Lie("old-token", breaks: "fencing", "first-come-first-served")]

    /// Runs servers while `body` runs, which gets their addresses.
    ///
    /// - Parameters:
    ///   - conduct: the name of a lie, `honest`, or `troubled` for honest servers with resets, late answers and errors
    ///     after a write.
    ///   - interval: the servers behave so on one in this many occasions.
    /// - Returns: also how often they did.
    static func with<Value>(
        _ system: String, servers: Int, conduct: String, oneIn interval: Int, _ body: ([String]) throws -> Value
    ) throws -> (value: Value, told: Int) {
        let script = Command.package.appendingPathComponent("Tests/Tools/CommandTests/Lies/products/main.py")
        let (process, input, output) = (Process(), Pipe(), Pipe())
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = [
            "python3", "-BS", script.path, String(system.prefix { $0 != "-" }), "\(servers)", conduct, "\(interval)",
        ]
        (process.standardInput, process.standardOutput) = (input, output)
        try process.run()
        // The servers end with their input, or with its first line.
        defer { try? input.fileHandleForWriting.close() }
        func line() throws -> [String] {
            var text = Data()
            while text.last != UInt8(ascii: "\n") {
                let more = output.fileHandleForReading.availableData
                guard !more.isEmpty else { throw ServersFailed() }
                text += more
            }
            return String(decoding: text, as: UTF8.self).split(whereSeparator: \.isWhitespace).map(String.init)
        }
        let value = try body(try line())
        guard process.isRunning else { throw ServersFailed() }
        try input.fileHandleForWriting.write(contentsOf: Data("\n".utf8))
        guard let told = Int(try line().joined()) else { throw ServersFailed() }
        return (value, told)
    }

    /// The servers have ended with an error, which they have written to standard error.
    private struct ServersFailed: Error {}
}

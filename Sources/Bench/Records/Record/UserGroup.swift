import ProtocolKit
import Workload

/// A group of closed-loop clients with its own workload: `12 mix get keys zipfian:0.99 think 1ms`.
public struct UserGroup: Sendable, Hashable, Codable {
    /// The number of clients.
    public var clients: Int
    /// The group's operations.
    public var mix: OperationMix
    /// The key distribution, or nil to use the trial's.
    public var keys: KeyDistribution?
    /// The pause between a user's operations; nil for none.
    public var think: ThinkTime?
    /// The lock hold time, or nil to use the trial's.
    package var holdNanoseconds: UInt64?

    /// The maximum number of clients that a trial may have, all groups together.
    public static let mostClients = 4096
    /// The text forms, for messages.
    public static let validForms = [
        "12 mix get", "4 mix put=3,delete=1 keys zipfian:0.99 think exponential:5ms",
        "1 mix acquire hold 1ms",
    ]

    /// Parses a number of clients followed by name-value pairs.
    ///
    /// - Throws: `WorkloadError.unreadable` with the valid forms, or an error from parsing a value.
    public init(parsing text: String) throws(WorkloadError) {
        func refuse(_ reason: String) -> WorkloadError {
            .unreadable(subject: "group of users", text: text, reason: reason, validForms: Self.validForms)
        }
        let words = text.split(separator: " ").map(String.init)
        guard let first = words.first, let clients = Quantity.count(first), (1...Self.mostClients).contains(clients)
        else {
            throw refuse("it must begin with a number of clients, from 1 to \(Self.mostClients)")
        }
        guard words.count % 2 == 1 else { throw refuse("'\(words[words.count - 1])' has no value") }
        var mix: OperationMix?
        var names: Set<String> = []
        for place in stride(from: 1, to: words.count, by: 2) {
            guard names.insert(words[place]).inserted else { throw refuse("'\(words[place])' appears twice") }
            let value = words[place + 1]
            switch words[place] {
            case "mix": mix = try OperationMix(parsing: value)
            case "keys": keys = try KeyDistribution(parsing: value)
            case "think": think = try ThinkTime(parsing: value, duration: Quantity.duration)
            case "hold":
                guard let time = Quantity.duration(value), time <= 60_000_000_000 else {
                    throw refuse("'\(value)' is not a time of at most a minute, with its unit")
                }
                holdNanoseconds = time
            default: throw refuse("there is no '\(words[place])'; a group has mix, keys, think and hold")
            }
        }
        guard let mix else { throw refuse("mix is missing") }
        self.clients = clients
        self.mix = mix
    }
}

extension UserGroup: CustomStringConvertible {
    /// The text form; reading it gives the same group.
    public var description: String {
        "\(clients) mix \(mix)" + (keys.map { " keys \($0)" } ?? "") + (think.map { " think \($0)" } ?? "")
            + (holdNanoseconds.map { " hold \(ThinkTime.constant($0))" } ?? "")
    }
}

extension PlannedTrial {
    /// The group that a client belongs to, or nil if the trial has no groups.
    func group(ofClient client: Int) -> UserGroup? {
        var first = 0
        return population?.first { group in
            first += group.clients
            return client < first
        }
    }

    package func load(ofClient client: Int) -> WorkloadOptions {
        var load = workload
        guard let group = group(ofClient: client) else { return load }
        load.mix = group.mix
        if let keys = group.keys { load.keys = keys }
        if let hold = group.holdNanoseconds { load.holdNanoseconds = hold }
        return load
    }

    package func think(ofClient client: Int) -> ThinkTime {
        guard let group = group(ofClient: client) else { return think }
        return group.think ?? .constant(0)
    }
}

/// What a user should know about a system, beyond its options and its promise.
///
/// Each entry is one or two plain sentences, with names and commands in backticks.
package struct SystemNotes: Sendable, Hashable, Codable {
    /// A command of the client port.
    package struct Command: Sendable, Hashable, Codable {
        package var usage: String
        package var answer: String
    }

    /// How it behaves, and what its load and its figures mean.
    package var behaviour: [String]
    /// What its verdict covers, and what it doesn't.
    package var verdict: [String]
    /// What the paper or a product has, and this system lacks.
    package var leavesOut: [String]
    package var limits: [String]
    package var commands: [Command]

    package init(
        behaviour: [String] = [], verdict: [String] = [], leavesOut: [String] = [], limits: [String] = [],
        commands: KeyValuePairs<String, String> = [:]
    ) {
        (self.behaviour, self.verdict, self.leavesOut, self.limits) = (behaviour, verdict, leavesOut, limits)
        self.commands = commands.map { Command(usage: $0.key, answer: $0.value) }
    }

    /// The notes of both, such as those of a family and those of one member.
    package static func + (first: SystemNotes, second: SystemNotes) -> SystemNotes {
        var both = first
        both.behaviour += second.behaviour
        both.verdict += second.verdict
        both.leavesOut += second.leavesOut
        both.limits += second.limits
        both.commands += second.commands
        return both
    }
}

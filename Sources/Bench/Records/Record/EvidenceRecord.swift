/// A way in which a system has failed a trial.
package struct Defect: Sendable, Hashable, Codable {
    package enum Kind: String, Sendable, Codable {
        case wrongAnswer = "wrong answer"
        /// A node has ended by itself, or didn't start again.
        case deadNode = "dead node"
        /// Service didn't come back after the faults.
        case noService = "no service"
        /// The trial couldn't be proved correct. That is no finding, and only labels the evidence that a search keeps.
        case doubt
    }

    package var kind: Kind
    package var summary: String

    package init(_ kind: Kind, _ summary: String) {
        self.kind = kind
        self.summary = summary
    }
}

/// The material that is kept of a trial with a defect.
package struct EvidenceRecord: Sendable, Codable {
    /// A line that a node has printed.
    package struct Line: Sendable, Codable {
        package var node: Int
        /// When it was first seen, from the window's start. It is negative for an earlier line.
        package var afterNanoseconds: Int64
        package var text: String

        package init(node: Int, after nanoseconds: Int64, text: String) {
            self.node = node
            afterNanoseconds = nanoseconds
            self.text = text
        }
    }

    package var defect: Defect
    package var leaders: [LeaderSighting]
    /// The lines around the defect.
    package var lines: [Line] = []
    /// The names of the kept files.
    package var files: [String] = []
    /// Says what was left out, and why.
    package var omissions: [String] = []
    /// The folder that has the files until a results folder takes them.
    package var staging: String?

    private enum CodingKeys: String, CodingKey { case defect, leaders, lines, files, omissions }

    package init(of defect: Defect, leaders: [LeaderSighting]) {
        self.defect = defect
        self.leaders = leaders
    }
}

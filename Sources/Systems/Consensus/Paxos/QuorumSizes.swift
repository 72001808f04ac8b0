import ProtocolKit

/// The quorum size of each phase.
///
/// Agreement only requires every phase-1 quorum to intersect every phase-2 quorum (Howard, Malkhi & Spiegelman,
/// "Flexible Paxos", 2016, section 3), so the sum of the sizes must exceed the number of acceptors.
@usableFromInline
struct QuorumSizes: Hashable, Sendable {
    /// Promises that a proposer needs.
    @usableFromInline let phase1: Int
    /// Acceptances that a value needs.
    @usableFromInline let phase2: Int

    /// Creates quorums that needn't intersect, for planted faults.
    init(unchecked phase1: Int, _ phase2: Int) {
        self.phase1 = phase1
        self.phase2 = phase2
    }

    /// Validates the sizes; a zero size is derived from the other, and two zeros mean majorities.
    ///
    /// - Throws: ``OptionError/invalidValue(option:value:valid:)`` if the quorums are out of range or don't intersect.
    init(phase1: Int, phase2: Int, acceptors: Int) throws(OptionError) {
        let majority = acceptors / 2 + 1
        switch (phase1, phase2) {
        case (0, 0): (self.phase1, self.phase2) = (majority, majority)
        case (0, _): (self.phase1, self.phase2) = (acceptors + 1 - phase2, phase2)
        case (_, 0): (self.phase1, self.phase2) = (phase1, acceptors + 1 - phase1)
        default: (self.phase1, self.phase2) = (phase1, phase2)
        }
        let all = 1...acceptors
        guard phase1 == 0 || all.contains(phase1) else {
            throw .invalidValue(option: "phase1-quorum", value: "\(phase1)", valid: "1...\(acceptors) of the nodes")
        }
        guard phase2 == 0 || all.contains(phase2) else {
            throw .invalidValue(option: "phase2-quorum", value: "\(phase2)", valid: "1...\(acceptors) of the nodes")
        }
        guard self.phase1 + self.phase2 > acceptors else {
            throw .invalidValue(
                option: "phase1-quorum", value: "\(phase1)",
                valid: "\(acceptors + 1 - phase2)...\(acceptors) of \(acceptors) nodes with phase2-quorum=\(phase2): "
                    + "every phase-1 quorum must intersect every phase-2 quorum (flexible Paxos: q1 + q2 > N)")
        }
    }

    /// The number of acceptors that may fail while both phases keep a quorum.
    func tolerated(of acceptors: Int) -> Int { acceptors - max(phase1, phase2) }
}

/// The quorums that a user asks for.
struct QuorumOptions: SystemOptions {
    var phase1: Int
    var phase2: Int

    init(_ options: inout OptionReader) {
        phase1 = options.integer(
            "phase1-quorum", 0...9, default: 0,
            "promises that a proposer needs; 0 is the fewest that phase2-quorum allows, or a majority")
        phase2 = options.integer(
            "phase2-quorum", 0...9, default: 0,
            "acceptances that a value needs; 0 is the fewest that phase1-quorum allows, or a majority")
    }

    func sizes(nodes: Int) throws(OptionError) -> QuorumSizes {
        try QuorumSizes(phase1: phase1, phase2: phase2, acceptors: nodes)
    }

    /// The number of failures tolerated, or 0 if ``sizes(nodes:)`` throws.
    func tolerated(nodes: Int) -> Int { (try? sizes(nodes: nodes))?.tolerated(of: nodes) ?? 0 }
}

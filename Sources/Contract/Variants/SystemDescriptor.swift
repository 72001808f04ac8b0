/// The description of a system that `coordbench list` shows.
public struct SystemDescriptor: Sendable {
    /// The four families.
    public enum Family: String, Sendable, CaseIterable, Codable {
        /// Agreement and replication.
        case consensus
        /// Mutual exclusion.
        case locks
        /// Which node keeps which key.
        case placement
        /// Atomic commitment and transactions.
        case commit
    }

    /// The name in scenarios and rows.
    public var name: String
    /// Which family it belongs to.
    public var family: Family
    /// A one-line summary.
    public var summary: String
    /// Paper and section.
    public var source: String
    /// The available options.
    public var options: [OptionSpecification]
    /// The default number of nodes.
    public var defaultNodes: Int
    /// The supported numbers of nodes.
    public var nodeRange: ClosedRange<Int>
    /// Planted faults, for tests of the checkers.
    public var mutations: [Mutation]
    /// What `coordbench list NAME` and the reference add to these facts.
    package var notes = SystemNotes()
    /// Inconsistencies in the option declarations.
    var contradictions: [String] = []

    /// Creates a descriptor.
    public init(
        name: String, family: Family, summary: String, source: String, options: [OptionSpecification] = [],
        defaultNodes: Int, nodeRange: ClosedRange<Int>, mutations: [Mutation] = []
    ) {
        self.name = name
        self.family = family
        self.summary = summary
        self.source = source
        self.options = options
        self.defaultNodes = defaultNodes
        self.nodeRange = nodeRange
        self.mutations = mutations
    }

    /// This descriptor with notes.
    package func noting(_ notes: SystemNotes) -> SystemDescriptor {
        var descriptor = self
        descriptor.notes = notes
        return descriptor
    }
}

/// A planted fault: a rule of the algorithm that is left out, to verify that a checker detects it.
public struct Mutation: Sendable, Hashable {
    /// The name: `skip-sync`, `vote-twice` ...
    public var name: String
    /// The rule that is broken.
    public var breaks: String
    /// Creates a mutation.
    public init(name: String, breaks: String) {
        self.name = name
        self.breaks = breaks
    }
}

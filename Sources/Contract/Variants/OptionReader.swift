/// Reads a system's options where they are declared. Each call gives an option its name, its values, its default and a
/// help text, and returns the value that the user chose.
///
///     init(_ options: inout OptionReader) {
///         batch = options.integer("batch", 1...65_536, default: 1_024, "most entries in a message")
///         reads = options.choice("reads", default: Reads.lease, "how reads are made linearizable")
///         mutation = options.plantedFault()
///     }
public struct OptionReader: Sendable {
    /// The options that were declared, in order.
    public private(set) var specifications: [OptionSpecification] = []
    /// The planted faults that were declared.
    public private(set) var mutations: [Mutation] = []
    /// Inconsistencies in the declarations: a default that isn't one of the values, a name that is used twice.
    public private(set) var contradictions: [String] = []
    private let given: VariantOptions
    private let mutation: String?
    private var error: OptionError?
    var declaredPace: Pace?

    init(_ given: VariantOptions = VariantOptions(), mutation: String? = nil) {
        self.given = given
        self.mutation = mutation
    }

    /// A whole number.
    public mutating func integer(
        _ name: String, _ range: ClosedRange<Int>, default usual: Int, _ help: String
    ) -> Int {
        declare(OptionSpecification(name, .integer(range), default: "\(usual)", help: help)).flatMap { Int($0) }
            ?? usual
    }

    /// A time in whole milliseconds, as nanoseconds.
    public mutating func milliseconds(
        _ name: String, _ range: ClosedRange<Int>, default usual: Int, _ help: String
    ) -> UInt64 {
        UInt64(integer(name, range, default: usual, help)) * 1_000_000
    }

    /// `on` or `off`.
    public mutating func toggle(_ name: String, default usual: Bool, _ help: String) -> Bool {
        declare(OptionSpecification(name, .toggle, default: usual ? "on" : "off", help: help)).map { $0 == "on" }
            ?? usual
    }

    /// One of a fixed set of words.
    public mutating func choice<Choice: RawRepresentable & CaseIterable>(
        _ name: String, default usual: Choice, _ help: String
    ) -> Choice where Choice.RawValue == String {
        let kind = OptionSpecification.Kind.choice(Choice.allCases.map(\.rawValue))
        return declare(OptionSpecification(name, kind, default: usual.rawValue, help: help)).flatMap(Choice.init)
            ?? usual
    }

    /// Reads integers separated by `/`; returns nil if the value is `word`.
    public mutating func integers(
        _ name: String, _ range: ClosedRange<Int>, or word: String, _ help: String
    ) -> [Int]? {
        let text = declare(OptionSpecification(name, .list(range, or: word), default: word, help: help)) ?? word
        return text == word ? nil : text.split(separator: "/").compactMap { Int($0) }
    }

    /// Reads any text; returns nil if the value is `word`.
    ///
    /// - Parameter meaning: what the text is, such as `a path`.
    public mutating func text(_ name: String, or word: String, _ meaning: String, _ help: String) -> String? {
        var option = OptionSpecification(name, .choice([word]), default: word, help: help)
        option.freeText = meaning
        return declare(option).flatMap { $0 == word ? nil : $0 }
    }

    /// The planted fault that was asked for, or nil. A system declares all its planted faults in one type.
    ///
    /// - Parameter rules: the faults that apply to this system, if several systems share the type.
    public mutating func plantedFault<Rule: PlantedFault>(
        _ type: Rule.Type = Rule.self, among rules: [Rule] = Array(Rule.allCases)
    ) -> Rule? {
        mutations += rules.map { Mutation(name: $0.name, breaks: $0.breaks) }
        return mutation.flatMap { name in rules.first { $0.name == name } }
    }

    /// Whether the user has named the option, even with its default value.
    package func isGiven(_ name: String) -> Bool { given[name] != nil }

    /// Rejects a value that conflicts with other options or with the system.
    public mutating func refuse(_ reason: OptionError) {
        error = error ?? reason
    }

    /// Registers an option and returns the user's value; nil if it is absent or invalid.
    mutating func declare(_ option: OptionSpecification) -> String? {
        if specifications.contains(where: { $0.name == option.name }) {
            contradictions.append("option \(option.name) is declared twice")
        }
        if !option.accepts(option.defaultValue) {
            contradictions.append(
                "the default of option \(option.name) is \(option.defaultValue), which isn't one of its values: "
                    + option.validValues)
        }
        specifications.append(option)
        guard let value = given[option.name] else { return nil }
        guard option.accepts(value) else {
            refuse(.invalidValue(option: option.name, value: value, valid: option.validValues))
            return nil
        }
        return value
    }

    /// Validates the user's options after all have been declared.
    ///
    /// - Throws: ``OptionError`` for an invalid value or an unknown name.
    func finish(for system: String) throws(OptionError) {
        let names = specifications.map(\.name)
        if let unknown = given.values.first(where: { !names.contains($0.name) }) {
            throw .unknownOption(unknown.name, system: system, valid: names)
        }
        if let error { throw error }
        if let mutation, !mutations.contains(where: { $0.name == mutation }) {
            throw .unknownMutation(mutation, valid: mutations.map(\.name))
        }
    }
}

/// A system's options, declared and read in one place.
public protocol SystemOptions: Sendable {
    /// Declares the options and reads the user's values.
    init(_ options: inout OptionReader)
}

extension SystemOptions {
    /// Reads the options that a user chose.
    ///
    /// - Throws: ``OptionError`` naming the valid options if one is unknown or out of range.
    @inline(never) @_semantics("optimize.no.crossmodule")
    public init(
        _ chosen: VariantOptions, mutation: String? = nil, for descriptor: SystemDescriptor
    ) throws(OptionError) {
        var reader = OptionReader(chosen, mutation: mutation)
        self.init(&reader)
        try reader.finish(for: descriptor.name)
    }

    /// The defaults.
    @inline(never) @_semantics("optimize.no.crossmodule")
    public init() {
        var reader = OptionReader()
        self.init(&reader)
    }
}

/// The options of a system that has none.
public struct NoOptions: SystemOptions {
    /// No options.
    public init(_ options: inout OptionReader) {}
}

/// Rules of a system that can be left out, for tests of the checkers. The raw value is the fault's name, a colon, a
/// space and the rule that it breaks:
///
///     case voteTwice = "vote-twice: a vote is durable before it is given (section 5.2)"
public protocol PlantedFault: RawRepresentable, CaseIterable, Sendable, Equatable where RawValue == String {}

extension PlantedFault {
    /// The name on the command line.
    public var name: String { parts(ofPlantedFault: rawValue).name }
    /// The rule that it breaks.
    public var breaks: String { parts(ofPlantedFault: rawValue).rule }
}

@inline(never) @_semantics("optimize.no.crossmodule")
private func parts(ofPlantedFault text: String) -> (name: String, rule: String) {
    (String(text.prefix { $0 != ":" }), String(text.drop { $0 != ":" }.dropFirst(2)))
}

extension SystemDescriptor {
    /// Creates a descriptor from the declarations in an options type.
    @inline(never) @_semantics("optimize.no.crossmodule")
    public init<Options: SystemOptions>(
        name: String, family: Family, summary: String, source: String, options: Options.Type, defaultNodes: Int,
        nodeRange: ClosedRange<Int>
    ) {
        var reader = OptionReader()
        _ = Options(&reader)
        let declared = reader.specifications
        self.init(
            name: name, family: family, summary: summary, source: source,
            options: declared.filter { $0.name != Pace.option } + declared.filter { $0.name == Pace.option },
            defaultNodes: defaultNodes, nodeRange: nodeRange, mutations: reader.mutations)
        contradictions = reader.contradictions
    }

    /// Inconsistencies in the descriptor. A catalogue rejects a system that has any.
    public var flaws: [String] {
        var flaws = contradictions
        if !nodeRange.contains(defaultNodes) {
            flaws.append("its default number of nodes is \(defaultNodes), and it runs on \(nodeRange)")
        }
        for name in Set(mutations.map(\.name)) where mutations.count(where: { $0.name == name }) > 1 {
            flaws.append("planted fault \(name) is declared twice")
        }
        return flaws
    }
}

import Records

/// A test of a row together with its words, so that a sentence states exactly the condition that was applied.
struct Condition: Sendable {
    /// The words after the names of the systems, or after `the systems that`: `kept the order of arrival`.
    let words: String
    let holds: @Sendable (ResultRow) -> Bool

    init(_ words: String, holds: @escaping @Sendable (ResultRow) -> Bool) {
        self.words = words
        self.holds = holds
    }

    /// Every repetition has tested the property, and it held.
    static func proved(_ property: String, _ words: String = "") -> Condition {
        Condition(words) { row in
            row.records.allSatisfy { $0.verdicts.contains { $0.property == property && $0.verdict.isCorrect } }
        }
    }

    /// The figure is above zero in some repetition.
    static func positive(_ figure: Figure, _ words: String = "") -> Condition {
        Condition(words) { figure.reading(of: $0).map { $0.high > 0 } ?? false }
    }

    /// The figure is zero in every repetition.
    static func zero(_ figure: Figure, _ words: String = "") -> Condition {
        Condition(words) { figure.reading(of: $0).map { $0.high == 0 } ?? false }
    }

    /// The system has declared a capability, as a figure that is 1.
    static func declares(_ capability: String, _ words: String) -> Condition {
        Condition(words) { $0.records.allSatisfy { $0.extra(capability) == 1 } }
    }

    /// Holds if all of the conditions do.
    static func all(_ conditions: Condition...) -> Condition {
        Condition(conditions.map(\.words).filter { !$0.isEmpty }.listed()) { row in
            conditions.allSatisfy { $0.holds(row) }
        }
    }
}

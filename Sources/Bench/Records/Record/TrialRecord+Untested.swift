extension TrialRecord {
    private static let untestedPrefix = "the verdict leaves out "

    /// - Parameter property: its name, a comma, and the reason.
    package static func warning(ofUntested property: String) -> String { untestedPrefix + property }

    /// The name in that warning; nil if the record has none.
    package var untestedProperty: String? {
        let warning = warnings.first { $0.hasPrefix(Self.untestedPrefix) }
        return warning.map { String($0.dropFirst(Self.untestedPrefix.count).prefix { $0 != "," }) }
    }
}

extension [TrialRecord] {
    /// A note for each property that the verdicts of a system leave out.
    package var notesOnUntested: [String] {
        var notes: [String] = []
        for record in self {
            guard let property = record.untestedProperty else { continue }
            let own = filter { $0.plan.variant == record.plan.variant }
            let share = "\(own.count { $0.untestedProperty == property }) of \(own.count) trials"
            let note = count == 1 ? property : "\(property), in \(share) of \(record.plan.variant)"
            if !notes.contains(note) { notes.append(note) }
        }
        return notes.map { "Not confirmed: \($0)." }
    }
}

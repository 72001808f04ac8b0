extension TrialRecord {
    fileprivate static let untestedPrefix = "the verdict leaves out "

    /// The property that a warning calls untested; nil if there is none.
    package var untestedProperty: String? {
        untested.map { String($0.prefix { $0 != "," }) }
    }

    /// The same with a comma and the reason.
    package var untested: String? { allUntested.first }

    private var allUntested: [String] {
        warnings.filter { $0.hasPrefix(Self.untestedPrefix) }.map { String($0.dropFirst(Self.untestedPrefix.count)) }
    }

    /// All such properties in one phrase; nil if there is none.
    fileprivate var untestedProperties: String? {
        let properties = allUntested.map { String($0.prefix { $0 != "," }) }.uniqued()
        return properties.isEmpty ? nil : properties.joined(separator: "; ")
    }
}

extension Observations {
    /// Warns that a pass leaves a property out. Any other verdict gives its own reason.
    ///
    /// - Parameter property: its name, a comma, and the reason.
    package mutating func note(untested property: String) {
        guard history?.verdicts.allSatisfy({ $0.verdict.isCorrect }) == true else { return }
        notes.append(TrialRecord.untestedPrefix + property)
    }
}

extension [TrialRecord] {
    /// A note for each property that the verdicts of a system leave out.
    package var notesOnUntested: [String] {
        var notes: [String] = []
        for record in self {
            guard let property = record.untestedProperties else { continue }
            let own = filter { $0.plan.variant == record.plan.variant }
            let share = "\(own.count { $0.untestedProperties == property }) of \(own.count) trials"
            let note = count == 1 ? property : "\(property), in \(share) of \(record.plan.variant)"
            if !notes.contains(note) { notes.append(note) }
        }
        return notes.map { "Not confirmed: \($0)." }
    }

    /// The same with the first reason, for reports that show no trial's warnings.
    package var explanationsOfUntested: [String] {
        var named: Set<[String]> = []
        return compactMap { record in
            guard let property = record.untestedProperty, let untested = record.untested,
                named.insert([record.plan.variant, property]).inserted
            else { return nil }
            return "the verdict on \(record.plan.variant) leaves out \(untested)"
        }
    }
}

import ProtocolKit
import Records

/// Groups the records of a paired design into cells and blocks, and judges them.
struct PairedAnalysis {
    private typealias Arm = PairedPlace.Arm

    private let records: [TrialRecord]
    private let labels: [Arm: String]
    let family: FamilyJudgement

    init(_ records: [TrialRecord], _ given: ComparisonOptions) {
        var options = given
        options.isSequential = records.contains { $0.plan.pairing?.isSequential == true }
        var blocks: [Int: [Int: [Arm: TrialRecord]]] = [:]
        var labels: [Arm: String] = [:]
        for record in records {
            guard let place = record.plan.pairing else { continue }
            labels[place.arm] = place.label
            if !place.isWarmUp { blocks[place.cell, default: [:]][place.block, default: [:]][place.arm] = record }
        }
        let cells = blocks.sorted { $0.key < $1.key }.map { Self.cell($0.value, options) }
        self.records = records
        self.labels = labels
        family = FamilyJudgement(options: options, isPaired: true, cells: cells)
    }

    var result: ComparisonOutcome {
        let (cells, options) = (family.cells, family.options)
        return ComparisonOutcome(
            a: labels[.a] ?? "A", b: labels[.b] ?? "B", isPaired: true, options: options, cells: family.judged(),
            notes: Self.notes(records, cells.reduce(0) { $0 + $1.soundness.sharedDisturbances }, options)
                + Self.versions(records) + cells.notesOnErrors + records.explanationsOfUntested,
            violations: violations)
    }

    /// The control is A again.
    private var violations: [String] {
        let ofA = records.filter { $0.plan.pairing?.arm != .b }.firstViolation(of: "A")
        let ofB = records.filter { $0.plan.pairing?.arm == .b }.firstViolation(of: "B")
        return [ofA, ofB].compactMap(\.self)
    }

    /// Names the version of each side that is a real system.
    private static func versions(_ records: [TrialRecord]) -> [String] {
        records.filter { $0.serverSettings != nil }.compactMap { record in
            record.subjectVersion.flatMap { version in record.plan.pairing.map { "\($0.label) ran \(version)" } }
        }.uniqued()
    }

    private static func cell(_ blocks: [Int: [Arm: TrialRecord]], _ options: ComparisonOptions) -> SortedCell {
        let whole = blocks.filter { $0.value.count == Arm.allCases.count }.sorted { $0.key < $1.key }.map(\.value)
        func arm(_ arm: Arm) -> [TrialRecord] { whole.compactMap { $0[arm] } }
        let all = blocks.sorted { $0.key < $1.key }.flatMap { block in Arm.allCases.compactMap { block.value[$0] } }
        var soundness = TrialSoundness()
        if options.isCutOff { soundness.doubts.append("the comparison was cut off") }
        let last = blocks.keys.max() ?? 0
        let missing = (1...max(1, last)).filter { (blocks[$0]?.count ?? 0) < Arm.allCases.count }
        if let first = missing.first {
            let lacks = Arm.allCases.filter { blocks[first]?[$0] == nil }.map(\.rawValue)
            soundness.problems.append(
                "\(missing.count) of \(last) blocks are incomplete: block \(first) lacks "
                    + lacks.joined(separator: " and "))
        }
        for side in Arm.allCases {
            soundness.examine(all.filter { $0.plan.pairing?.arm == side }, of: side.rawValue, options)
        }
        let errors = ErrorAccount(arm(.b))
        let others = [arm(.a), arm(.control)].map(ErrorAccount.init)
        let isSuspect = others.allSatisfy(errors.seemsToExceed)
        if isSuspect, !others.allSatisfy(errors.exceeds) {
            soundness.doubts.append("B may be worse, since \(errors.words)")
        }
        var cell = SortedCell(
            title: CellTitle.text(a: all.first { $0.plan.pairing?.arm != .b }?.plan, b: arm(.b).first?.plan),
            a: arm(.a), b: arm(.b), control: arm(.control), soundness: soundness, options)
        if others.allSatisfy(errors.exceeds) { cell.errors = errors.words }
        // Different systems have different errors.
        if arm(.a).first?.plan.system?.system == arm(.b).first?.plan.system?.system {
            cell.newError = errors.newError(beside: others)
        }
        cell.mayHaveMoreErrors = isSuspect || (cell.newError != nil && whole.count < ErrorAccount.pairsAfterNewError)
        return cell
    }

    private static func notes(
        _ records: [TrialRecord], _ disturbed: Int, _ options: ComparisonOptions
    ) -> [String] {
        var notes: [String] = []
        if options.allowsDebugBuild, records.contains(where: { $0.host?.isOptimizedBuild == false }) {
            notes.append("measured by a debug build, so the results don't apply to a release build")
        }
        if disturbed > 0 {
            let measured = records.count { $0.plan.pairing?.isWarmUp == false }
            notes.append(
                "the machine was disturbed during \(disturbed) of \(measured) trials, which affected all sides equally")
        }
        return notes
    }
}

enum CellTitle {
    /// Describes both trials in one line, without repeating shared settings.
    static func text(a: PlannedTrial?, b: PlannedTrial?) -> String {
        guard let a, let b else { return (a ?? b)?.line ?? "no trials" }
        if a.line == b.line { return a.line }
        let rest = a.line.dropFirst(a.variant.count)
        if rest == b.line.dropFirst(b.variant.count) { return "\(a.variant) against \(b.variant)\(rest)" }
        return "\(a.line) against \(b.line)"
    }
}

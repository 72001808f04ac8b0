import ByteCoding
import ProtocolKit
import Verification

/// The operations on names. No operation concerns two directories of shared names, or two of the users' own files. So
/// each of these groups is judged by itself (Herlihy & Wing 1990, section 3.1).
struct NameHistory: Sendable {
    /// The groups are the directories of shared names, then the logs, and then the users' own files.
    private static let firstLog = UInt64(1) << 31
    private static let firstOwn = UInt64(1) << 32

    private var steps = RunList<NameStep>()
    private var listings: [NameStep.State] = []
    private var censuses: [(count: Int, span: Span)] = []
    private var hasSeenFile = false

    /// - Parameter answer: nil if the outcome is unknown.
    mutating func record(_ action: FileOperation.Action, _ answer: FileResponse.Answer?, _ span: Span) {
        func add(_ file: LoadFile, _ effect: NameStep.Effect, _ value: UInt64 = 0, target: Int = 0) {
            let place: (group: UInt64, name: Int)
            switch file {
            case .own(let number): place = (number, 0)
            case .shared(let number):
                place = (UInt64(number / LoadFile.namesOfDirectory), number % LoadFile.namesOfDirectory)
            case .log(let number): place = (Self.firstLog + UInt64(number), 0)
            }
            if effect != .create, effect != .list, value != 0 { hasSeenFile = true }
            steps.append(
                NameStep(
                    group: place.group, value: value, span: span, effect: effect, name: UInt8(place.name),
                    target: UInt8(target % LoadFile.namesOfDirectory)))
        }
        switch (action, answer) {
        case (.create(let file, let verifier), .done), (.create(let file, let verifier), nil):
            add(file, .create, verifier)
        case (.create(let file, _), .exists(let status)), (.stat(let file), .done(let status)):
            add(file, .see, status.value)
        case (.stat(let file), .missing), (.delete(let file), .missing), (.open(let file, _), .missing),
            (.read(let file, _, _), .missing):
            add(file, .see)
        case (.delete(let file), .done(let status)): add(file, .delete, status.value)
        case (.delete(let file), nil): add(file, .delete)
        case (.rename(let name, _), .missing): add(.shared(name), .see)
        case (.rename(let name, let target), .done(let status)):
            add(.shared(name), .rename, status.value, target: target)
        case (.rename(let name, let target), .exists(let status)):
            add(.shared(name), .collide, status.value, target: target)
        case (.rename(let name, let target), nil): add(.shared(name), .rename, target: target)
        case (.list(let directory), let answer?):
            listings.append(Self.state(listedBy: answer))
            hasSeenFile = hasSeenFile || listings.last != .zero
            add(.shared(directory * LoadFile.namesOfDirectory), .list, UInt64(listings.count - 1))
        case (.census, .done(let status)): censuses.append((status.length, span))
        case (.census, .missing): censuses.append((0, span))
        default: break
        }
    }

    private static func state(listedBy answer: FileResponse.Answer) -> NameStep.State {
        guard case .page(let entries, let cursor) = answer else { return .zero }
        var state = NameStep.State.zero
        for (name, status) in entries {
            guard cursor == 0, let place = Int(name.text), state.indices.contains(place), state[place] == 0 else {
                return NameStep.State(repeating: NameStep.foreign)
            }
            state[place] = status.value
        }
        return state
    }

    func judged(until deadline: ContinuousClock.Instant) -> JudgedProperty {
        var all = steps.all
        all.sort { ($0.group, $0.span.sent) < ($1.group, $1.span.sent) }
        var verdict = censuses.reduce(Verdict.correct) { $0.combined(with: judge(census: $1.count, $1.span, of: all)) }
        var start = 0
        while start < all.count, !verdict.isViolated {
            let end = all[start...].firstIndex { $0.group != all[start].group } ?? all.count
            defer { start = end }
            guard end > start + 1 || all[start].effect != .create else { continue }
            let group = all[start].group
            let file = group < Self.firstOwn ? LoadFile.log(Int(group % Self.firstLog)) : .own(group)
            let place = group < Self.firstLog ? "shared/\(group)" : "\(file)"
            var search = NameSearch(all[start..<end], of: place, listings: listings)
            verdict = verdict.combined(with: search.run(until: deadline))
        }
        if verdict.isCorrect, !hasSeenFile, !censuses.contains(where: { $0.count > 0 }) {
            verdict = .unknown(reason: "no answer showed a file that had been created")
        }
        let census = censuses.last.map { ", and a count of \($0.count) files at the end" } ?? ""
        return JudgedProperty(
            property: FilePromise.names, verdict: verdict, basis: "\(all.count) operations on names\(census)")
    }

    /// Checks a count of the users' own files against the creates and deletes that must have, and may have, preceded it.
    private func judge(census count: Int, _ span: Span, of all: [NameStep]) -> Verdict {
        var (least, most) = (0, 0)
        for step in all where step.group >= Self.firstOwn && step.span.sent <= span.received {
            let sure = step.span.received < span.sent ? 1 : 0
            if step.effect == .create { (least, most) = (least + sure, most + 1) }
            if step.effect == .delete { (least, most) = (least - 1, most - sure) }
        }
        guard count < least || count > most else { return .correct }
        let expected = least == most ? "\(most)" : "\(max(0, least)) to \(most)"
        return .violated(
            Counterexample(
                summary: "the users' directory has \(count) files, where their creates and deletes leave \(expected)",
                events: [span.event("stat own → \(count) names", isOffender: true)]))
    }
}

extension FileStatus {
    /// The file as ``NameStep`` has it.
    fileprivate var value: UInt64 {
        isDirectory || verifier == 0 || verifier >= NameStep.unseen ? NameStep.foreign : verifier
    }
}

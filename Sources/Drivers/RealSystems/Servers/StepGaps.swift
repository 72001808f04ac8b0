import Records

/// The kinds of gap between two steps of a thread, and the crashes that each has had.
struct StepGaps: Sendable {
    enum Step: Equatable {
        case file(String)
        /// A file is renamed, linked or removed.
        case name
        /// A send to anything but a client, with the name of its socket.
        case message(String)
        case answer
    }

    struct Gap: Hashable {
        fileprivate var member: Int?
        fileprivate var after: Label
        fileprivate var before: Label
        /// How many steps in a row have had the same target. A long run keeps only whether that is odd.
        fileprivate var repeats: Int
    }

    /// What a gap must be to get the next crash.
    enum Demand {
        /// Untested, and between two files. Such a gap is the likeliest to break atomicity.
        case betweenFiles
        case untested
        /// A second crash makes up for one that a later write has hidden.
        case testedOnce
    }

    fileprivate enum Label: Hashable {
        /// Nil stands for any file.
        case file(String?)
        case name, message, answer

        var isOnDisk: Bool { self != .message && self != .answer }

        var withoutName: Label { if case .file = self { .file(nil) } else { self } }

        init(_ step: Step) {
            switch step {
            case .file(let path): self = .file(FollowedWrite.File(path, of: 0).name)
            case .name: self = .name
            case .message: self = .message
            case .answer: self = .answer
            }
        }
    }

    private static let mostEntries = 4_096
    private static let longestRun = 4

    private let tellsMembersApart: Bool
    private var latest: [UInt32: (step: Step, repeats: Int)] = [:]
    private var seen: Set<Gap> = []
    private var crashes: [Gap: Int] = [:]

    init(tellsMembersApart: Bool) { self.tellsMembersApart = tellsMembersApart }

    /// Takes a thread's next step. Returns nil between two answers, where nothing can be half done.
    mutating func gap(before step: Step, of thread: UInt32, in member: Int) -> Gap? {
        let earlier = latest[thread] ?? (.answer, 0)
        var repeats = step == earlier.step ? earlier.repeats + 1 : 0
        if repeats == Self.longestRun { repeats -= 2 }
        if latest.count == Self.mostEntries { latest = [:] }
        latest[thread] = (step, repeats)
        guard step != .answer || earlier.step != .answer else { return nil }
        var gap = Gap(
            member: tellsMembersApart ? member : nil, after: Label(earlier.step), before: Label(step), repeats: repeats)
        guard !seen.contains(gap) else { return gap }
        if seen.count < Self.mostEntries { seen.insert(gap) }
        // Temporary files with random names would each seem to need a crash.
        gap.after = gap.after.withoutName
        gap.before = gap.before.withoutName
        return gap
    }

    /// Counts a crash in a gap. Returns nil, and counts none, unless the gap meets the demand.
    mutating func takeCrash(in gap: Gap, _ demand: Demand) -> CrashTarget? {
        let earlier = crashes[gap, default: 0]
        let isWanted =
            switch demand {
            case .betweenFiles: earlier == 0 && gap.after.isOnDisk && gap.before.isOnDisk && gap.repeats == 0
            case .untested: earlier == 0
            case .testedOnce: earlier <= 1
            }
        guard isWanted else { return nil }
        crashes[gap] = earlier + 1
        return earlier == 0 ? .newStep : .testedStep
    }
}

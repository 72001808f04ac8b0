import Measurement
import Records

/// Notes when the user's commands run, and which errors the clients have got before and after each.
final class CommandWatch {
    private let windowStart: UInt64
    private let errors: () -> [ServerErrorRecord]
    private var commands: [CommandObservation] = []
    /// The errors before the fault that is about to strike.
    private var latest: [ServerErrorRecord] = []
    /// Whether the latest fault was a command.
    private var isOpen = false
    /// When that command was last seen to run.
    private var busyTime: UInt64 = 0
    private var wasBusy = false
    /// Is called when all commands so far are seen to have ended.
    var onIdle: () -> Void = {}

    init(windowStart: UInt64, errors: @escaping () -> [ServerErrorRecord]) {
        self.windowStart = windowStart
        self.errors = errors
    }

    func noteNextFault(isCommand: Bool) {
        guard isOpen || isCommand else { return }
        latest = errors()
        if isOpen { commands[commands.count - 1].laterErrors = latest }
        if isLooking(at: MonotonicClock.now()) { commands[commands.count - 1].promptErrors = latest }
        isOpen = false
    }

    func noteCommand(startedAt time: UInt64) {
        var command = CommandObservation(span: (time - min(time, windowStart))..<UInt64.max)
        command.earlierErrors = latest
        commands.append(command)
        isOpen = true
        busyTime = time
        wasBusy = true
    }

    /// When ``look(isBusy:)`` should be called next; `.max` if there is no need.
    var nextLook: UInt64 {
        let now = MonotonicClock.now()
        return isLooking(at: now) ? now + .milliseconds(50) : .max
    }

    private func isLooking(at now: UInt64) -> Bool { isOpen && now <= busyTime + CommandObservation.graceNanoseconds }

    /// Notes the errors so far, if the latest command runs or has only just ended.
    func look(isBusy: Bool) {
        let now = MonotonicClock.now()
        if wasBusy, !isBusy { onIdle() }
        wasBusy = isBusy
        if isBusy, isLooking(at: now) { busyTime = now }
        guard isLooking(at: now) else { return }
        commands[commands.count - 1].promptErrors = errors()
    }

    /// - Parameter ends: when each command has ended, by its position.
    func finish(ends: [Int: UInt64]) -> [CommandObservation] {
        noteNextFault(isCommand: false)
        for (place, time) in ends where commands.indices.contains(place) {
            let start = commands[place].span.lowerBound
            commands[place].span = start..<max(start, time - min(time, windowStart))
        }
        return commands
    }
}

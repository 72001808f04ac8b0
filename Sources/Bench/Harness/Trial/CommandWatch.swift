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

    init(windowStart: UInt64, errors: @escaping () -> [ServerErrorRecord]) {
        self.windowStart = windowStart
        self.errors = errors
    }

    func noteNextFault(isCommand: Bool) {
        guard isOpen || isCommand else { return }
        latest = errors()
        if isOpen { commands[commands.count - 1].laterErrors = latest }
        isOpen = false
    }

    func noteCommand(startedAt time: UInt64) {
        var command = CommandObservation(span: (time - min(time, windowStart))..<UInt64.max)
        command.earlierErrors = latest
        commands.append(command)
        isOpen = true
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

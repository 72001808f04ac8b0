import ProtocolKit

/// The clients that wait for commands, in the order of the log.
///
/// A deposed leader keeps them, because a later leader may still commit the command and a refusal would claim that it
/// had no effect. The client is redirected once another entry is committed at the command's index.
@usableFromInline
package struct PendingReplies: Sendable {
    @usableFromInline
    package struct Command: Sendable {
        @usableFromInline package let index: LogIndex
        /// The tag that its entry was appended with.
        @usableFromInline package let tag: UInt64
        @usableFromInline package let token: RequestToken

        @inlinable
        package init(index: LogIndex, tag: UInt64, token: RequestToken) {
            self.index = index
            self.tag = tag
            self.token = token
        }
    }

    @usableFromInline package var commands = Fifo<Command>()
    /// Commands from an earlier leadership of this node whose log positions it has since reused.
    @usableFromInline package var overwritten = ContiguousArray<Command>()

    @inlinable
    package init() {}

    /// Records the client that waits for the entry just appended.
    @inlinable
    package mutating func append(_ token: RequestToken, at index: LogIndex, tag: UInt64) {
        if !commands.isEmpty, commands[commands.count &- 1].index >= index { overwrite(from: index) }
        commands.append(Command(index: index, tag: tag, token: token))
    }

    @usableFromInline
    package mutating func overwrite(from index: LogIndex) {
        var count = 0
        while count < commands.count, commands[commands.count - 1 - count].index >= index {
            overwritten.append(commands[commands.count - 1 - count])
            count += 1
        }
        commands.removeLast(count)
    }

    /// Removes the client that waits for an entry. Called for each entry that is applied, in order.
    @inlinable
    package mutating func take(_ index: LogIndex, tag: UInt64) -> RequestToken? {
        guard let first = commands.first, first.index == index, first.tag == tag else { return nil }
        commands.removeFirst()
        return first.token
    }

    /// Whether a client may be waiting for a command that was overwritten at or before an applied index.
    @inlinable
    package func hasOthers(through index: LogIndex) -> Bool {
        !overwritten.isEmpty || !commands.isEmpty && commands[0].index <= index
    }

    /// Removes all commands through an index.
    @usableFromInline
    package mutating func takeOthers(through index: LogIndex) -> [Command] {
        var others = overwritten.filter { $0.index <= index }
        overwritten.removeAll { $0.index <= index }
        while let first = commands.first, first.index <= index {
            others.append(first)
            commands.removeFirst()
        }
        return others
    }

    /// Removes all commands through an index, without an answer.
    ///
    /// - Returns: their connections, each once.
    @usableFromInline
    package mutating func removeAll(through index: LogIndex = LogIndex(.max)) -> [ConnectionID] {
        var connections: [ConnectionID] = []
        for command in takeOthers(through: index) where !connections.contains(command.token.connection) {
            connections.append(command.token.connection)
        }
        return connections
    }
}

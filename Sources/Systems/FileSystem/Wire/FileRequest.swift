import ByteCoding
import ProtocolKit
import RESP

/// A command on the client port. Name nodes serve those on names, and data nodes the others.
@_documentation(visibility: internal)
public struct FileRequest: ClientRequest, Hashable {
    enum Command: Hashable, Sendable {
        case name(NameCommand)
        case open(FilePath, isForced: Bool)
        case append(lease: UInt64, Bytes)
        case sync(lease: UInt64)
        case close(lease: UInt64)
        /// Open, append and close in one.
        case write(FilePath, Bytes, isForced: Bool)
        case read(FilePath, offset: UInt64, count: Int)
    }

    let command: Command

    init(_ command: Command) { self.command = command }

    public init(_ words: RESPCommand) throws(CommandError) {
        let arguments = Arguments(words: words)
        if let name = try Self.nameCommand(arguments) {
            command = .name(name)
        } else if try arguments.are("FS.APPEND", 2...2, "FS.APPEND lease data") {
            command = .append(lease: try arguments.number(1, "lease"), try arguments.data(2))
        } else if try arguments.are("FS.READ", 3...3, "FS.READ path offset count") {
            let count = try arguments.number(3, "count")
            guard count <= FileLimits.transferBytes else {
                throw .tooLong(what: "a read", limit: FileLimits.transferBytes)
            }
            command = .read(try arguments.path(1), offset: try arguments.number(2, "offset"), count: Int(count))
        } else if try arguments.are("FS.OPEN", 1...2, "FS.OPEN path [FORCE]", last: "FORCE") {
            command = .open(try arguments.path(1), isForced: words.count == 3)
        } else if try arguments.are("FS.SYNC", 1...1, "FS.SYNC lease") {
            command = .sync(lease: try arguments.number(1, "lease"))
        } else if try arguments.are("FS.CLOSE", 1...1, "FS.CLOSE lease") {
            command = .close(lease: try arguments.number(1, "lease"))
        } else if try arguments.are("FS.WRITE", 2...3, "FS.WRITE path data [FORCE]", last: "FORCE") {
            command = .write(try arguments.path(1), try arguments.data(2), isForced: words.count == 4)
        } else {
            throw .unknownCommand(words.text(0))
        }
    }

    private static func nameCommand(_ arguments: Arguments) throws(CommandError) -> NameCommand? {
        if try arguments.are("FS.CREATE", 1...2, "FS.CREATE path [verifier]") {
            .create(try arguments.path(1), verifier: try arguments.number(2, "verifier"))
        } else if try arguments.are("FS.STAT", 1...1, "FS.STAT path") {
            .stat(try arguments.path(1))
        } else if try arguments.are("FS.DELETE", 1...2, "FS.DELETE path [RECURSIVE]", last: "RECURSIVE") {
            .delete(try arguments.path(1), isRecursive: arguments.words.count == 3)
        } else if try arguments.are("FS.RENAME", 2...2, "FS.RENAME path new-path") {
            .rename(try arguments.path(1), to: try arguments.path(2))
        } else if try arguments.are("FS.LIST", 1...2, "FS.LIST path [cursor]") {
            .list(try arguments.path(1), cursor: try arguments.number(2, "cursor"))
        } else if try arguments.are("FS.MKDIR", 1...1, "FS.MKDIR path") {
            .makeDirectory(try arguments.path(1))
        } else {
            nil
        }
    }

    public func encode(into writer: inout ByteWriter) {
        func write(_ name: StaticString, _ first: Bytes, _ second: Bytes? = nil, _ third: Bytes? = nil) {
            writer.writeArrayHeader(2 + (second == nil ? 0 : 1) + (third == nil ? 0 : 1))
            writer.writeBulk(literal: name)
            writer.writeBulk(first)
            if let second { writer.writeBulk(second) }
            if let third { writer.writeBulk(third) }
        }
        func text(_ number: UInt64) -> Bytes { Bytes(String(number)) }
        switch command {
        case .name(.create(let path, let verifier)): write("FS.CREATE", path.bytes, text(verifier))
        case .name(.makeDirectory(let path)): write("FS.MKDIR", path.bytes)
        case .name(.rename(let path, let target)): write("FS.RENAME", path.bytes, target.bytes)
        case .name(.delete(let path, let isRecursive)): write("FS.DELETE", path.bytes, isRecursive ? "RECURSIVE" : nil)
        case .name(.stat(let path)): write("FS.STAT", path.bytes)
        case .name(.list(let path, let cursor)): write("FS.LIST", path.bytes, text(cursor))
        case .name: preconditionFailure("only nodes send the other commands on names")
        case .open(let path, let isForced): write("FS.OPEN", path.bytes, isForced ? "FORCE" : nil)
        case .append(let lease, let data): write("FS.APPEND", text(lease), data)
        case .sync(let lease): write("FS.SYNC", text(lease))
        case .close(let lease): write("FS.CLOSE", text(lease))
        case .write(let path, let data, let isForced): write("FS.WRITE", path.bytes, data, isForced ? "FORCE" : nil)
        case .read(let path, let offset, let count): write("FS.READ", path.bytes, text(offset), text(UInt64(count)))
        }
    }
}

/// Reads the words of a command.
private struct Arguments {
    let words: RESPCommand

    /// Returns whether the command has this name, and throws if it then has the wrong arguments.
    ///
    /// - Parameter last: the only word that the optional last argument may be.
    func are(
        _ name: StaticString, _ counts: ClosedRange<Int>, _ usage: StaticString, last: StaticString? = nil
    ) throws(CommandError) -> Bool {
        guard words.matches(name) else { return false }
        guard counts.contains(words.count - 1) else { throw .wrongArguments(usage: usage) }
        if let last, words.count > counts.upperBound, !words.matches(last, at: counts.upperBound) {
            throw .wrongArguments(usage: usage)
        }
        return true
    }

    func path(_ place: Int) throws(CommandError) -> FilePath { try FilePath(words.bytes(place)) }

    /// A number that isn't negative; 0 if it was left out.
    func number(_ place: Int, _ name: StaticString) throws(CommandError) -> UInt64 {
        guard place < words.count else { return 0 }
        guard let number = words.integer(place), number >= 0 else { throw .notAnInteger(argument: name) }
        return UInt64(number)
    }

    func data(_ place: Int) throws(CommandError) -> Bytes {
        guard words[place].count <= FileLimits.transferBytes else {
            throw .tooLong(what: "an append", limit: FileLimits.transferBytes)
        }
        return words.bytes(place)
    }
}

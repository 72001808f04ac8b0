import ByteCoding
import ProtocolKit
import RESP
import Testing

@testable import FileSystem

@Suite("The names of the file system")
struct NamespaceTests {
    private struct Names {
        var machine = Namespace()
        var index = LogIndex.zero

        mutating func apply(_ command: NameCommand) -> FileResponse.Answer {
            index = index.next
            return machine.apply(command.encoded(), at: index).answer
        }

        /// The answer's case, or the reason of a rejection.
        mutating func word(_ command: NameCommand) -> String {
            let answer = apply(command)
            if case .refused(.rejected(let reason)) = answer { return reason }
            return String("\(answer)".prefix { $0 != "(" })
        }

        mutating func lease(_ path: FilePath, writer: UInt64, isForced: Bool = false) -> UInt64 {
            if case .granted(let grant) = apply(.open(path, writer: writer, isForced: isForced)) {
                grant.lease
            } else {
                0
            }
        }

        mutating func length(_ path: FilePath) -> Int? {
            if case .done(let status) = apply(.stat(path)) { status.length } else { nil }
        }
    }

    private func path(_ text: String) -> FilePath { FilePath(unchecked: text) }

    private func block(_ lease: UInt64, _ count: UInt64, length: Int) -> Block {
        let stamp = Stamp(rawValue: Stamp(lease: lease).rawValue + count)
        return Block(id: stamp, version: Version(stamp: stamp, length: length))
    }

    @Test(
        "a malformed path is refused with its reason",
        arguments: [
            ("", "begins with /"), ("a/b", "begins with /"), ("/a//b", "empty name"), ("/a/", "at its end"),
            ("/a/..", ".."),
            ("/a\n", "control"), (String(repeating: "/a", count: 33), "too deep"),
            ("/" + String(repeating: "a", count: 256), "longer than 255"),
            (String(repeating: "/" + String(repeating: "a", count: 200), count: 6), "longer than 1024"),
        ])
    func malformed(text: String, reason: String) {
        let error = #expect(throws: CommandError.self) { try FilePath(Bytes(text)) }
        #expect(error?.description.contains(reason) == true)
    }

    @Test("the root, and paths at the limits, are taken", arguments: ["/", "/...", String(repeating: "/a", count: 32)])
    func wellFormed(text: String) throws { #expect(try FilePath(Bytes(text)).bytes.text == text) }

    @Test("a directory moves with its files, but not below itself, and only an empty one is deleted unasked")
    func directories() {
        var names = Names()
        let commands: [(NameCommand, String)] = [
            (.create(path("/a/b/f"), verifier: 7), "done"), (.create(path("/a/b/f"), verifier: 8), "exists"),
            (.create(path("/a/b/f/g"), verifier: 9), "is a file"),
            (.rename(path("/a"), to: path("/a/b/c")), "below itself"),
            (.rename(path("/"), to: path("/x")), "below itself"), (.rename(path("/a"), to: path("/ab/c")), "done"),
            (.stat(path("/a/b/f")), "missing"), (.stat(path("/ab/c/b/f")), "done"),
            (.delete(path("/ab"), isRecursive: false), "isn't empty"), (.delete(path("/"), isRecursive: true), "root"),
            (.delete(path("/ab"), isRecursive: true), "done"),
        ]
        for (command, expected) in commands {
            let word = names.word(command)
            #expect(word.contains(expected), "\(command)")
        }
        #expect(names.machine.nameCount == 0 && names.machine.directories.count == 1)
    }

    @Test("the pages of a listing have every name that stays, though others are deleted between them")
    func pages() {
        var names = Names()
        for number in 0..<700 { _ = names.apply(.create(path("/d/\(number)"), verifier: 0)) }
        var (seen, cursor, deleted) = (Set<Int>(), 0, 0)
        repeat {
            guard case .page(let entries, let next) = names.apply(.list(path("/d"), cursor: UInt64(cursor))) else {
                break
            }
            seen.formUnion(entries.compactMap { Int($0.name.text) })
            for number in deleted..<deleted + 50 { _ = names.apply(.delete(path("/d/\(number)"), isRecursive: false)) }
            (cursor, deleted) = (next, deleted + 50)
        } while cursor > 0
        #expect(deleted == 150 && seen.isSuperset(of: 150..<700))
    }

    @Test("a file has one writer, a repeated command changes nothing, and a writer that lost its lease syncs nothing")
    func leases() {
        var names = Names()
        let file = path("/f")
        _ = names.apply(.create(file, verifier: 0))
        let first = names.lease(file, writer: 1)
        #expect([names.lease(file, writer: 1), names.lease(file, writer: 2)] == [first, 0])
        let (early, late) = (block(first, 1, length: 10), block(first, 1, length: 20))
        for synced in [early, late, early] { _ = names.apply(.commit(lease: first, [synced], closes: false)) }
        let second = names.lease(file, writer: 2, isForced: true)
        let close = NameCommand.commit(lease: second, [block(second, 1, length: 5)], closes: true)
        let words = [.commit(lease: first, [block(first, 2, length: 9)], closes: true), close, close].map {
            names.word($0)
        }
        #expect(words == ["noLease", "committed", "committed"])
        let length = names.length(file)
        #expect(length == 25 && names.machine.leases.isEmpty)
    }

    @Test(
        "a checkpoint restores names, blocks and leases, whatever the size of its chunks", arguments: [1, 100, 1 << 16])
    func checkpoint(chunkBytes: Int) throws {
        var names = Names()
        for number in 0..<40 { _ = names.apply(.create(path("/\(number % 3)/\(number)"), verifier: UInt64(number))) }
        _ = names.apply(.makeDirectory(path("/empty")))
        _ = names.apply(.delete(path("/0/3"), isRecursive: false))
        let lease = names.lease(path("/1/1"), writer: 1)
        _ = names.apply(
            .commit(lease: lease, [block(lease, 1, length: 10), block(lease, 2, length: 3)], closes: false))
        var (frozen, restored) = (names.machine.snapshot(), Names(index: names.index))
        while let chunk = frozen.nextChunk(bytes: chunkBytes) { try restored.machine.restore(chunk: chunk) }
        #expect(restored.machine.digest == names.machine.digest && restored.machine.nameCount == 43)
        _ = restored.apply(.commit(lease: lease, [block(lease, 2, length: 4)], closes: true))
        #expect([restored.length(path("/1/1")), restored.length(path("/empty"))] == [14, 0])
    }

    @Test(
        "a command is written as it was read",
        arguments: [
            "FS.CREATE /a 7", "FS.MKDIR /a", "FS.RENAME /a /b", "FS.DELETE /a RECURSIVE", "FS.STAT /", "FS.LIST /a 3",
            "FS.OPEN /a FORCE", "FS.APPEND 4 text", "FS.SYNC 4", "FS.CLOSE 4", "FS.WRITE /a text", "FS.READ /a 1 2",
        ])
    func commands(line: String) throws {
        var given = ByteWriter()
        var written = ByteWriter()
        given.write(RESPValue.array(line.split(separator: " ").map { .bulk(Bytes(String($0))) }))
        if case .command(let command, _) = try RESPCommandParser().parse(given.readable) {
            try FileRequest(command).encode(into: &written)
        }
        let (before, after) = (given.bytes(), written.bytes())
        #expect(before == after)
    }
}

import ByteCoding
import ProtocolKit
import RESP
import Testing

@testable import LockServices

/// A ``SessionStore`` that gets commands as text.
private struct SpokenStore<Operation: StoreOperation> {
    var store = SessionStore<Operation>()
    private(set) var index = UInt64(0)

    mutating func ask(_ text: String) throws -> StoreAnswer {
        let request = try Self.request(text)
        guard !request.isRead else { return store.query(request.payload) }
        index += 1
        return store.apply(request.payload, at: LogIndex(index))
    }

    static func request(_ text: String) throws -> StoreRequest<Operation> {
        try parse(text.split(separator: " ").map(String.init))
    }

    mutating func pass(milliseconds: UInt64) {
        store.advance(toReplicatedMilliseconds: store.replicatedMilliseconds + milliseconds)
    }

    /// The notices of the last commands, as session and key.
    mutating func notices() -> [String] {
        store.takeNotices().map { notice in
            guard case .key(let key) = notice.notice else { return "?" }
            return "\(notice.session.rawValue >> 24): \(key)"
        }
    }
}

@Suite("The replicated tree")
struct TreeTests {
    @Test("the tree creates, changes, lists and deletes nodes")
    func nodes() throws {
        var tree = SpokenStore<TreeOperation>()
        #expect(try tree.ask("CREATE /a one 0") == .key("/a"))
        #expect(try tree.ask("CREATE /a two 0") == .absent)
        #expect(try tree.ask("CREATE /a/c x 0") == .key("/a/c"))
        #expect(try tree.ask("CREATE /a/b x 0") == .key("/a/b"))
        #expect(try tree.ask("CHILDREN /a") == .names(["c", "b"]))
        #expect(try tree.ask("CHILDREN /") == .names(["a"]))
        #expect(try tree.ask("GET /a") == .value("one", version: 0))
        #expect(try tree.ask("SET /a two 1") == .absent)
        #expect(try tree.ask("SET /a two 0") == .number(1))
        #expect(try tree.ask("SET /a three -1") == .number(2))
        #expect(try tree.ask("GET /a") == .value("three", version: 2))
        #expect(try tree.ask("DELETE /a -1") == .refused(.rejected("the node has children")))
        #expect(try tree.ask("DELETE /a/b 1") == .number(0))
        #expect(try tree.ask("DELETE /a/b 0") == .number(1))
        #expect(try tree.ask("DELETE /a/c -1") == .number(1))
        #expect(try tree.ask("DELETE /a 2") == .number(1))
        #expect(try tree.ask("EXISTS /a") == .number(0))
        #expect(tree.store.keys.count == 0 && tree.store.keys.digest == 0)
    }

    @Test("sequence numbers keep increasing after the parent node has vanished")
    func sequentialNodes() throws {
        var tree = SpokenStore<TreeOperation>()
        #expect(try tree.ask("CREATE /lock/n- x 2") == .key("/lock/n-0000000001"))
        #expect(try tree.ask("EXISTS /lock") == .number(1))
        #expect(try tree.ask("DELETE /lock/n-0000000001 -1") == .number(1))
        #expect(try tree.ask("EXISTS /lock") == .number(0))
        #expect(try tree.ask("CREATE /lock/n- x 2") == .key("/lock/n-0000000003"))
    }

    @Test("a session and its ephemeral nodes expire just after the timeout, and not before")
    func sessions() throws {
        var tree = SpokenStore<TreeOperation>()
        #expect(try tree.ask("SESSION.OPEN 200") == .number(1))
        #expect(try tree.ask("SESSION 1 0 CREATE /a x 1") == .key("/a"))
        #expect(try tree.ask("CREATE /b x 0") == .key("/b"))
        tree.pass(milliseconds: 200)
        #expect(try tree.ask("EXISTS /a") == .number(1))
        #expect(try tree.ask("SESSION 1 0 SESSION.RENEW 300") == .number(1))
        tree.pass(milliseconds: 300)
        #expect(try tree.ask("EXISTS /a") == .number(1))
        #expect(tree.store.nextChange == tree.store.replicatedMilliseconds + 1)
        tree.pass(milliseconds: 1)
        #expect(try tree.ask("CHILDREN /") == .names(["b"]))
        #expect(tree.store.nextChange == .max)
        #expect(try tree.ask("SESSION 1 0 CREATE /a x 1") == .refused(.sessionExpired))
        #expect(try tree.ask("CREATE /a x 1") == .refused(.rejected("an ephemeral node belongs to a session")))
    }

    @Test("a watch fires before a pipelined read shows the new data")
    func watchBeforeData() throws {
        var server = LoneServer(try ZooKeeperRecipeSystem(options: VariantOptions(), mutation: nil))
        func request(_ sequence: UInt64, _ text: String) throws -> Input<ZooKeeperRecipeSystem.Node> {
            let token = RequestToken(connection: ConnectionID(1), sequence: sequence)
            return .request(try parse(text.split(separator: " ").map(String.init)), token)
        }
        server.step(try request(0, "SESSION.OPEN 1000"))
        guard case .answer(.plain(.number(let session)), _)? = server.words.last else {
            return #expect(Bool(false), "\(server.words)")
        }
        server.step(try request(1, "CREATE /a old 0"), try request(2, "SESSION \(session) 0 WATCH /a"))
        server.words = []
        server.step(try request(3, "SET /a new -1"), try request(4, "GET /a"))
        #expect(server.words.map { if case .notice = $0 { true } else { false } } == [false, true, false])
    }

    @Test("a watch fires once, on the session's latest connection")
    func watches() throws {
        var tree = SpokenStore<TreeOperation>()
        for _ in 1...2 { _ = try tree.ask("SESSION.OPEN 1000") }
        #expect(try tree.ask("SESSION 1 0 WATCH /a") == .number(0))
        #expect(try tree.ask("SESSION 2 0 CREATE /a x 1") == .key("/a"))
        #expect(tree.notices() == [])
        for _ in 1...2 { #expect(try tree.ask("SESSION 1 0 WATCH /a") == .number(1)) }
        #expect(try tree.ask("SET /a y -1") == .number(1))
        #expect(tree.notices() == ["1: /a"])
        #expect(try tree.ask("SET /a z -1") == .number(2))
        #expect(tree.notices() == [])
        #expect(try tree.ask("SESSION 1 0 WATCH /a") == .number(1))
        #expect(try tree.ask("SESSION 1 3 SESSION.RENEW 5000") == .number(1))
        tree.pass(milliseconds: 1_001)
        let told = tree.store.takeNotices()
        #expect(told.map(\.session) == [SessionSender(session: SessionID(1), connection: 3).address])
        #expect(tree.store.keys.sessions.map(\.watched) == [[]])
    }

    @Test("a session's commands are accepted only on its latest connection")
    func connections() throws {
        var tree = SpokenStore<TreeOperation>()
        _ = try tree.ask("SESSION.OPEN 1000")
        #expect(try tree.ask("SESSION 1 2 SESSION.RENEW 1000") == .number(1))
        for command in ["SESSION 1 1 SESSION.RENEW 1000", "SESSION 1 0 CREATE /a x 1", "SESSION 1 3 CREATE /a x 1"] {
            #expect(try tree.ask(command) == .refused(.supersededConnection), "\(command)")
        }
        #expect(try tree.ask("SESSION 1 2 CREATE /a x 1") == .key("/a"))
    }
}

@Suite("The store with revisions")
struct RevisionTests {
    @Test("keys with the same prefix are ordered by creation")
    func places() throws {
        var store = SpokenStore<RevisionOperation>()
        for _ in 1...2 { _ = try store.ask("SESSION.OPEN 1000") }
        #expect(try store.ask("SESSION 2 0 CREATE lock/b x") == .place(created: 3, behind: nil))
        #expect(try store.ask("SESSION 1 0 CREATE lock/a x") == .place(created: 4, behind: "lock/b"))
        #expect(try store.ask("SESSION 1 0 CREATE lock/a x") == .place(created: 4, behind: "lock/b"))
        #expect(try store.ask("SESSION 1 0 CREATE other/a x") == .place(created: 6, behind: nil))
        #expect(try store.ask("SESSION 1 0 WATCH lock/b") == .number(1))
        // A deletion doesn't remove a later key of the same name.
        #expect(try store.ask("DELETE lock/b 2") == .number(0))
        #expect(store.notices() == [])
        #expect(try store.ask("DELETE lock/b 3") == .number(1))
        #expect(store.notices() == ["1: lock/b"])
        #expect(try store.ask("PLACE lock/a") == .place(created: 4, behind: nil))
        #expect(try store.ask("PLACE lock/b") == .absent)
    }

    @Test("values are stored with their revisions")
    func values() throws {
        var store = SpokenStore<RevisionOperation>()
        #expect(try store.ask("PUT a one") == .number(1))
        #expect(try store.ask("PUT a two") == .number(2))
        #expect(try store.ask("GET a") == .value("two", version: 2))
        #expect(try store.ask("PLACE a") == .place(created: 1, behind: nil))
        #expect(
            try store.ask("CREATE a x")
                == .refused(.rejected("the key needs a session: use SESSION id connection CREATE")))
    }
}

@Suite("Stores with sessions")
struct SessionStoreTests {
    @Test("a store is restored from a snapshot in chunks of any size", arguments: [1, 100, 1 << 16])
    func snapshot(chunkBytes: Int) throws {
        var tree = SpokenStore<TreeOperation>()
        for _ in 1...5 { _ = try tree.ask("SESSION.OPEN 1000") }
        for number in 1...40 {
            _ = try tree.ask("SESSION \(number % 5 + 1) 0 CREATE /d\(number % 3)/n- v 3")
            _ = try tree.ask("FENCEDSET d\(number % 7) \(number)")
        }
        for number in 0..<3 {
            guard case .names(let names) = try tree.ask("CHILDREN /d\(number)") else { continue }
            _ = try tree.ask("SESSION 2 0 WATCH /d\(number)/\(names[0])")
        }
        tree.store.fault = .noFence
        var snapshot = tree.store.snapshot()
        let digest = tree.store.digest
        _ = try tree.ask("SESSION.OPEN 500")
        var copy = SessionStore<TreeOperation>()
        while let chunk = snapshot.nextChunk(bytes: chunkBytes) { try copy.restore(chunk: chunk) }
        #expect(copy.digest == digest)
        #expect(copy.fault == .noFence && copy.nextChange == 1_001)
        // Keys and watches are linked to their sessions again, so they expire with them.
        copy.advance(toReplicatedMilliseconds: 5_000)
        #expect(copy.keys.count == 0 && copy.keys.sessions.isEmpty && copy.keys.digest == 0)
    }

    @Test("a full directory refuses new keys, and other directories still work")
    func bounds() throws {
        var tree = SpokenStore<TreeOperation>()
        _ = try tree.ask("SESSION.OPEN 1000")
        for _ in 1...StoreLimits.keysOfDirectory { _ = try tree.ask("SESSION 1 0 CREATE /lock/n- x 3") }
        #expect(try tree.ask("SESSION 1 0 CREATE /lock/n- x 3") == .refused(.overloaded))
        guard case .key = try tree.ask("SESSION 1 0 CREATE /other/n- x 3") else {
            Issue.record("another lock is full, too")
            return
        }
        guard case .names(let names) = try tree.ask("CHILDREN /lock") else { return }
        #expect(try readBack(StoreAnswer.names(names)) == .names(names), "a client can read the longest list")
    }

    @Test("the oldest guarded resources are evicted at the limit, and stale tokens are still refused")
    func resources() {
        var resources = GuardedResources()
        for token in 1...UInt64(StoreLimits.resources) + 1 {
            #expect(
                resources.write(Bytes("r\(token)"), token: token, at: token, ignoresTokens: false)
                    == .number(Int64(token)))
        }
        #expect(resources.tokens.count <= StoreLimits.resources)
        let last = UInt64(StoreLimits.resources)
        func accepts(_ name: String, _ token: UInt64) -> Bool {
            resources.write(Bytes(name), token: token, at: last + 3, ignoresTokens: false) == .number(Int64(last + 3))
        }
        #expect(!accepts("r5", 4))
        #expect(!accepts("r\(last)", last - 1))
        #expect(!accepts("r5", .max), "this token was never granted")
        #expect(accepts("r5", last + 2))
    }

    @Test(
        "a malformed command is refused with the reason",
        arguments: [
            ("LOCK a b", "unknown command 'LOCK'"), ("GET", "wrong number of arguments: GET path"),
            ("CREATE /a x", "wrong number of arguments: CREATE path value flags"),
            ("CREATE /a x y", "the last argument is not an integer or out of range"),
            ("SESSION 1 GET", "wrong number of arguments: SESSION id connection command ..."),
            ("SESSION 0 0 GET /a", "session or connection is not an integer or out of range"),
            ("SESSION 1 99999999 GET /a", "session or connection is not an integer or out of range"),
            ("GET /\(String(repeating: "a", count: 255))", "the name is longer than 255 bytes"),
            ("CREATE /a \(String(repeating: "a", count: 1_025)) 0", "the value is longer than 1024 bytes"),
        ])
    func errors(command: String, message: String) throws {
        let error = #expect(throws: CommandError.self) { try SpokenStore<TreeOperation>.request(command) }
        #expect(error?.description == message)
    }

    @Test("invalid paths are refused", arguments: ["a", "/", "/a/", "//a", "/a//b"])
    func paths(path: String) throws {
        var tree = SpokenStore<TreeOperation>()
        #expect(try tree.ask("CREATE \(path) x 0").isRejection, "\(path) was taken")
        #expect(tree.store.keys.count == 0)
    }

    @Test("a parsed request encodes to the original command")
    func requests() throws {
        let commands = [
            "SESSION.OPEN 100", "SESSION 7 2 SESSION.RENEW 100", "FENCEDSET lock:1 17", "SESSION 7 2 CREATE /a x 3",
            "DELETE /a -1", "SESSION 7 2 WATCH /a", "CHILDREN /a", "SET /a x 5",
        ]
        for text in commands {
            let request = try SpokenStore<TreeOperation>.request(text)
            var writer = ByteWriter()
            request.encode(into: &writer)
            let words = text.split(separator: " ")
            let expected = "*\(words.count)\r\n" + words.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined()
            #expect(writer.bytes().text == expected)
            #expect(StoreRequest<TreeOperation>(payload: request.payload).payload == request.payload)
        }
    }

    @Test("malformed log entries are refused")
    func malformed() {
        var store = SessionStore<RevisionOperation>()
        for payload: Bytes in ["", "x", Bytes([UInt8](repeating: 0xFF, count: 40))] {
            #expect(store.apply(payload, at: LogIndex(1)).isRejection, "\(payload.array) was applied")
            #expect(store.query(payload).isRejection, "\(payload.array) was read")
        }
        #expect(StoreRequest<RevisionOperation>(payload: "x").session == .none)
    }
}

extension StoreAnswer {
    fileprivate var isRejection: Bool { if case .refused(.rejected) = self { true } else { false } }
}

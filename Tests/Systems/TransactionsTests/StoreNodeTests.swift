import ProtocolKit
import Testing

@testable import Transactions

@Suite("The nodes of transactional stores")
struct StoreNodeTests {
    @Test("every command after a commit is refused, and changes nothing")
    func afterCommit() throws {
        var store = try InstantCluster(MultiVersionSystem.self)
        #expect(try store.ask("BEGIN", "APPEND 0 5 1", "COMMIT 0") == .committed)
        for command in ["READ 0 5", "APPEND 0 5 2", "WRITE 0 5 3", "COMMIT 0"] {
            #expect(try store.ask(command) == .notOpen)
        }
        #expect(try store.ask("ABORT 0") == .nothingToAbort)
        #expect(try store.ask("BEGIN", "READ 0 5") == .list(1))
    }

    @Test("a checkpoint is written in pieces beside commits, and a crash after any piece loses none", arguments: 1...12)
    func checkpoint(passes: Int) throws {
        var store = try InstantCluster(MultiVersionSystem.self, [("checkpoint", "10")])
        for key in 0..<12 { try store.ask("BEGIN", "APPEND 0 \(key) 1", "COMMIT 0") }
        for pass in 1...passes {
            store.step(0, .passEnded)
            #expect(store.pieces[0]?.data.count == (pass < 12 ? pass : nil))
            try store.ask("BEGIN", "APPEND 0 \(pass == 1 ? 11 : 20 + pass) 2", "COMMIT 0")
        }
        store.restart(0)
        #expect(try store.ask("BEGIN", "READ 0 11") == .list(1, 2) && store.ask("READ 0 0") == .list(1))
        #expect(store.nodes[0].shard.data.versions.keys == 11 + passes)
    }

    @Test("a transaction with too many steps aborts and leaves no lock")
    func tooLarge() throws {
        var store = try InstantCluster(TwoPhaseLockingSystem.self)
        try store.ask("BEGIN")
        for key in 0..<Branch.mostSteps { try #require(try store.ask("WRITE 0 \(key) 1") == .done) }
        #expect(try store.ask("READ 0 0") == .aborted(.tooLarge))
        #expect(try store.ask("COMMIT 0") != .committed && store.isIdle)
    }

    @Test("the locks of a client that is silent or gone pass to the one that waits", arguments: [false, true])
    func abandoned(isGone: Bool) throws {
        var store = try InstantCluster(TwoPhaseLockingSystem.self, [("locking", "wound-wait")])
        try store.ask("BEGIN", "APPEND 0 5 1")
        store.pass(milliseconds: 1_500)
        try store.ask("BEGIN", by: 2)
        let waiting = try store.send("APPEND 0 5 2", by: 2)
        #expect(store.answer(to: waiting) == nil)
        if isGone { store.step(0, .clientGone(ConnectionID(1))) } else { store.pass(milliseconds: 600) }
        #expect(store.answer(to: waiting) == .list(2))
        if !isGone { #expect(try store.ask("READ 0 5") == .aborted(.tooOld)) }
        #expect(try store.ask("COMMIT 0", by: 2) == .committed && store.isIdle)
    }

    @Test(
        "each policy resolves the conflict of an older with a younger transaction in its own way",
        arguments: [
            ("wait-die", StoreResponse?.none, StoreResponse?.some(.aborted(.lockConflict))),
            ("wound-wait", .list(), .aborted(.wounded)), ("no-wait", .aborted(.lockConflict), .list()),
        ])
    func policies(policy: String, older: StoreResponse?, younger: StoreResponse?) throws {
        var store = try InstantCluster(TwoPhaseLockingSystem.self, [("locking", policy)])
        try store.ask("BEGIN", "WRITE 0 1 1")
        try store.ask("BEGIN", "WRITE 0 2 1", by: 2)
        #expect(try store.ask("READ 0 2") == older)
        #expect(try store.ask("READ 0 1", by: 2) == younger)
    }

    @Test("a step that waits doesn't hold up the commit of the lock's holder on the same connection")
    func sharedConnection() throws {
        var store = try InstantCluster(TwoPhaseLockingSystem.self)
        let (older, younger) = (try store.timestamp(), try store.timestamp())
        try store.ask("WRITE \(younger) 1 7")
        let waiting = try store.send("READ \(older) 1")
        #expect(try store.ask("COMMIT \(younger)") == .committed && store.answer(to: waiting) == .wait)
        #expect(try store.ask("READ \(older) 1") == .list(7))
    }

    @Test("versions last as long as a snapshot needs them, and timestamps rise over a restart")
    func versions() throws {
        var store = try InstantCluster(MultiVersionSystem.self, [("level", "serializable")])
        try store.ask("BEGIN", "WRITE 0 1 1", "COMMIT 0")
        let reader = try store.timestamp(by: 2)
        for value in 2...9 { try store.ask("BEGIN", "WRITE 0 1 \(value)", "COMMIT 0") }
        store.pass(milliseconds: 20)
        #expect(try store.ask("READ 0 1", by: 2) == .list(1) && store.nodes[0].shard.data.versions.obsolete == 8)
        try store.ask("COMMIT 0", by: 2)
        store.pass(milliseconds: 20)
        #expect(store.nodes[0].shard.data.versions.obsolete == 0 && store.nodes[0].certifier.count == 0)
        #expect(try store.ask("JOIN \(reader)", "READ 0 1") == .aborted(.tooOld))
        let last = try store.timestamp()
        store.restart(0)
        #expect(try store.timestamp() > last && store.ask("READ 0 1") == .list(9))
    }

    @Test("the shards of Percolator follow the primary when the client dies", arguments: [false, true])
    func rolls(hasCommitted: Bool) throws {
        var store = try InstantCluster(PercolatorSystem.self, nodes: 3)
        let id = try store.timestamp()
        for shard in 1...2 {
            #expect(try store.ask("JOIN \(id)", "WRITE 0 \(shard - 1) 7", "PREWRITE 0 1", to: shard) == .done)
        }
        let commit = "COMMITAT \(id) \(try store.timestamp("STAMP 0")) 2"
        if hasCommitted { #expect(try store.ask(commit, to: 1) == .committed) }
        try store.ask("JOIN \(try store.timestamp(by: 2))", to: 2, by: 2)
        let waiting = try store.send("READ 0 1", to: 2, by: 2)
        #expect(store.answer(to: waiting) == nil)
        store.pass(milliseconds: 1_000)
        #expect(store.answer(to: waiting) == (hasCommitted ? .list(7) : .list()))
        #expect(try store.ask(commit, to: 1) == .notOpen)
        #expect(store.nodes.allSatisfy { $0.shard.data.locks.count == 0 })
    }

    @Test(
        "a command for another node or another store is refused with the remedy",
        arguments: [
            ("READ 1 1", 1, "key 1 is at node 2"), ("BEGIN", 1, "send it to node 0"), ("JOIN 1", 0, "keeps no keys"),
            ("COMMIT 1", 0, "name the shards"), ("COMMIT 1 3", 0, "nodes 1 to 2"), ("STAMP 1", 0, "by COMMIT"),
        ])
    func misdirected(command: String, node: Int, reason: String) throws {
        var store = try InstantCluster(OptimisticSystem.self, nodes: 3)
        #expect("\(try store.ask(command, to: node)?.refusal as Any)".contains(reason))
    }

    @Test(
        "malformed commands are errors",
        arguments: ["READ 1", "READ 1 -1", "WRITE 1 1 1 2 3 4 5 6 7 8 9", "COMMIT 1 64", "GET x"])
    func malformed(command: String) throws {
        var store = try InstantCluster(OptimisticSystem.self)
        #expect(throws: CommandError.self) { try store.ask(command) }
    }
}

import ByteCoding
import Testing

@testable import FileSystem

@Suite("Re-replication and lease recovery")
struct FileRecoveryTests {
    private let cluster: SteppedFileSystem
    private let file = FilePath(unchecked: "/f")

    init() throws {
        cluster = try SteppedFileSystem()
        cluster.ask(.name(.create(file, verifier: 0)), at: 0)
        cluster.ask(.write(file, "a", isForced: false), at: 1)
        cluster.wait(seconds: 2)
    }

    private func open(at node: Int) -> UInt64? {
        if case .opened(let lease, _) = cluster.ask(.open(file, isForced: false), at: node) { lease } else { nil }
    }

    private func isLeased(at node: Int) -> Bool {
        if case .leased = cluster.ask(.open(file, isForced: false), at: node) { true } else { false }
    }

    private func text(at node: Int) -> String? {
        if case .data(let data, _) = cluster.ask(.read(file, offset: 0, count: 99), at: node) { data.text } else { nil }
    }

    @Test("a block is copied once a silent holder counts as dead, and the copy can be read alone")
    func copying() throws {
        let home = cluster.holders
        cluster.paused = Set(home.prefix(1))
        cluster.wait(seconds: 1)
        #expect(cluster.holders.count == 2)
        cluster.wait(seconds: 2)
        cluster.paused = Set(home)
        let spare = try #require(cluster.holders.first)
        #expect(text(at: spare) == "a")
    }

    @Test("a copy is dropped only when the dead holder has returned")
    func surplus() {
        let home = cluster.holders
        cluster.paused = Set(home.prefix(1))
        cluster.wait(seconds: 6)
        #expect(cluster.holders.count == 3)
        cluster.paused = []
        cluster.wait(seconds: 2)
        #expect(cluster.holders == home)
    }

    @Test("the last block of an open file is copied only after the close")
    func underConstruction() throws {
        let writer = try #require(cluster.holders.last)
        let lease = try #require(open(at: writer))
        cluster.paused = Set(cluster.holders.prefix(1))
        cluster.wait(seconds: 4)
        #expect(cluster.holders.count == 2)
        cluster.ask(.close(lease: lease), at: writer)
        cluster.wait(seconds: 1)
        #expect(cluster.holders.count == 3)
    }

    @Test("heartbeats renew a lease until its writer has been idle for too long")
    func renewal() throws {
        _ = try #require(open(at: 1))
        cluster.wait(seconds: 9)
        #expect(isLeased(at: 2))
        cluster.wait(seconds: 4)
        #expect(open(at: 2) != nil)
    }

    @Test("a dead writer's lease ends, its synced bytes stay, and it can't sync the others later")
    func deadWriter() throws {
        let lease = try #require(open(at: 1))
        cluster.ask(.append(lease: lease, "b"), at: 1)
        cluster.ask(.sync(lease: lease), at: 1)
        cluster.ask(.append(lease: lease, "lost"), at: 1)
        cluster.paused = [1]
        cluster.wait(seconds: 1)
        #expect(isLeased(at: 2))
        cluster.wait(seconds: 3)
        cluster.paused = []
        cluster.ask(.sync(lease: lease), at: 1)
        #expect(text(at: 2) == "ab")
        cluster.wait(seconds: 2)
        cluster.ask(.write(file, "c", isForced: false), at: 2)
        #expect(text(at: 2) == "abc")
    }
}

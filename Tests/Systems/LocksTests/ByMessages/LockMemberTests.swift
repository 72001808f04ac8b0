import ProtocolKit
import Testing

@testable import Locks

/// One node by itself, with its clients.
@Suite("A node of a message-passing lock")
struct LockMemberTests {
    private let bench = Bench()

    private final class Bench {
        typealias Node = LockMember<RicartAgrawala>
        var node = Node(NodeID(0), nodes: 1, unused: RicartAgrawala(fault: nil))
        var now = UInt64(0)
        private var sequence = UInt64(0)

        init(start: UInt64 = 1) { _ = step(.start(Recovery(incarnation: start, seed: 1))) }

        /// Steps the node.
        ///
        /// - Returns: the answers to clients.
        func step(_ input: Input<Node>) -> [LockResponse] {
            var effects = Effects<Node>()
            node.step(input, at: Now(monotonic: now, wall: now), effects: &effects)
            return effects.list.compactMap { if case .reply(let response, _, _) = $0 { response } else { nil } }
        }

        func ask(_ request: LockRequest, connection: UInt64) -> [LockResponse] {
            sequence += 1
            return step(.request(request, RequestToken(connection: ConnectionID(connection), sequence: sequence)))
        }

        func lock(_ owner: UInt32, leaseMilliseconds: UInt32 = 1_000) -> [LockResponse] {
            ask(
                .acquire(name: Self.name, owner: ShortName("user:", owner), leaseMilliseconds: leaseMilliseconds),
                connection: UInt64(owner))
        }

        func unlock(_ owner: UInt32, _ token: UInt64) -> [LockResponse] {
            ask(.release(name: Self.name, owner: ShortName("user:", owner), token: token), connection: UInt64(owner))
        }

        static let name = ShortName("lock:", 1)
    }

    private func token(_ responses: [LockResponse]) -> UInt64? {
        for case .granted(let grant) in responses { return grant.token }
        return nil
    }

    @Test("a node serves its clients in request order, with increasing tokens")
    func order() throws {
        let first = try #require(token(bench.lock(1)))
        #expect(bench.lock(2) == [] && bench.lock(3) == [])
        #expect(bench.unlock(2, first) == [.number(0)], "only the owner may release")
        #expect(bench.unlock(1, first + 1) == [.number(0)], "and only with its token")
        let second = try #require(token(bench.unlock(1, first)))
        let third = try #require(token(bench.unlock(2, second)))
        #expect(first < second && second < third)
        #expect(bench.unlock(3, third) == [.number(1)])
    }

    @Test("a node revokes a lock when its lease expires or its connection closes")
    func ends() throws {
        let first = try #require(token(bench.lock(1, leaseMilliseconds: 10)))
        #expect(bench.lock(2) == [] && bench.lock(3) == [])
        bench.now = .milliseconds(10)
        #expect(token(bench.step(.timer(LockMember<RicartAgrawala>.leaseTimer))) != nil)
        #expect(bench.unlock(1, first) == [.number(0)], "it was lost")
        #expect(token(bench.step(.clientGone(ConnectionID(2)))) != nil)
    }

    @Test("a cancelled request leaves the queue")
    func cancels() throws {
        let first = try #require(token(bench.lock(1)))
        #expect(bench.lock(2) == [] && bench.lock(3) == [])
        let cancel = LockRequest.cancel(name: Bench.name, owner: ShortName("user:", 2))
        #expect(bench.ask(cancel, connection: 2) == [.withdrawn, .number(1)])
        #expect(bench.ask(cancel, connection: 2) == [.number(0)])
        #expect(token(bench.unlock(1, first)) != nil, "the third is next")
    }

    @Test("tokens increase across a cluster restart, and unsupported commands are refused")
    func restarts() throws {
        let before = try #require(token(Bench(start: 1).lock(1)))
        let bench = Bench(start: 2)
        #expect(try #require(token(bench.lock(1))) > before)
        guard case .refused(.rejected)? = bench.ask(.fencedWrite(name: Bench.name, token: 1), connection: 1).first
        else {
            Issue.record("there is no resource behind the lock")
            return
        }
    }

    @Test("maekawa accepts only square cluster sizes, and its quorums intersect")
    func nodes() throws {
        let system = try MaekawaSystem(options: VariantOptions(), mutation: nil)
        for nodes in MaekawaSystem.descriptor.nodeRange {
            let isSquare = [4, 9, 16, 25, 36, 49, 64].contains(nodes)
            let isTaken = (try? system.check(nodes: nodes)) != nil
            #expect(isTaken == isSquare)
            guard isSquare else { continue }
            let quorums = (0..<nodes).map { Set(MaekawaSystem.quorum(of: $0, nodes: nodes)) }
            for (site, quorum) in quorums.enumerated() {
                #expect(quorum.contains(site) && quorums.allSatisfy { !$0.isDisjoint(with: quorum) })
            }
        }
    }
}

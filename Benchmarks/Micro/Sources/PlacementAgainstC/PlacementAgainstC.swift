import CPaperPlacement
import Foundation
import Placement

/// Compares lookups of this project with plain C versions of the same algorithms, in turns:
/// `placement-against-c [ROUNDS] [NODES...]`. Then it builds a ring of 100,000 nodes with 128 points each.
@main
enum PlacementAgainstC {
    /// One pass over all hashes, in Swift and in C; both return the same sum.
    struct Contest {
        let name: String
        let swift: () -> UInt64
        let c: () -> UInt64
    }

    static let hashes = (0..<UInt64(1 << 18)).map { XXHash64.hash($0) }

    static func main() throws {
        let numbers = CommandLine.arguments.dropFirst().compactMap { Int($0) }
        print("algorithm     nodes   Swift ns      C ns  C time/Swift time, with quartiles")
        for nodes in numbers.count > 1 ? Array(numbers.dropFirst()) : [10, 100, 1_000, 10_000] {
            for contest in try contests(nodes) { compare(contest, nodes: nodes, rounds: numbers.first ?? 40) }
        }
        let nodes = someNodes(100_000)
        let start = seconds()
        let ring = try ConsistentHashRing(nodes: nodes, configuration: .init(virtualNodes: 128))
        print(
            String(format: "a ring of 100,000 nodes × 128: built in %.2f s", seconds() - start), ring.memoryBytes,
            "bytes")
    }

    private static func someNodes(_ count: Int) -> [PlacementNode] {
        // Names in alphabetical order, in which maglev's nodes take turns.
        (0..<count).map {
            PlacementNode(id: PlacementNodeID(rawValue: UInt32($0)), name: "node-\(String($0 + 1_000_000))")
        }
    }

    @inline(never)
    private static func pass<Function: PlacementFunction>(_ function: Function) -> UInt64 {
        var sum: UInt64 = 0
        for hash in hashes { sum &+= UInt64(function.node(forKeyHash: hash).rawValue) }
        return sum
    }

    private static func contests(_ count: Int) throws -> [Contest] {
        let nodes = someNodes(count)
        let ids = (0..<UInt32(count)).map { $0 }
        let jump = try BucketPlacement<JumpBuckets>(nodes: nodes)
        let jumpBack = try BucketPlacement<JumpBackBuckets>(nodes: nodes)
        let size = count > 650 ? 1_000_003 : 65_537
        let maglev = try Maglev(nodes: nodes, configuration: .init(table: size))
        let table = paper_maglev_make(
            nodes.map { UInt32(XXHash64.hash($0.name) % UInt64(size)) },
            nodes.map { UInt32(XXHash64.hash($0.name, seed: 1) % UInt64(size - 1) + 1) }, UInt32(count), UInt32(size))
        let ring = try ConsistentHashRing(nodes: nodes)
        let points = nodes.flatMap { node in (0..<UInt64(160)).map { XXHash64.hash(node.name, seed: $0) } }
        let paperRing = paper_ring_make(points, points.count, 160)
        return [
            Contest(
                name: "jump", swift: { pass(jump) }, c: { paper_jump_pass(hashes, hashes.count, ids, Int32(count)) }),
            Contest(
                name: "jumpback", swift: { pass(jumpBack) },
                c: { paper_jumpback_pass(hashes, hashes.count, ids, UInt32(count)) }),
            Contest(
                name: "maglev", swift: { pass(maglev) },
                c: { paper_maglev_pass(table, UInt32(size), hashes, hashes.count) }),
            Contest(name: "ring", swift: { pass(ring) }, c: { paper_ring_pass(paperRing, hashes, hashes.count) }),
        ]
    }

    /// Alternates strictly between the two, so that each finds the other's table in the caches, and prints medians.
    private static func compare(_ contest: Contest, nodes: Int, rounds: Int) {
        precondition(contest.swift() == contest.c(), "\(contest.name) in C places keys elsewhere")
        var swift: [Double] = []
        var c: [Double] = []
        for _ in 0..<rounds {
            swift.append(nanoseconds(contest.swift))
            c.append(nanoseconds(contest.c))
        }
        let ratios = zip(swift, c).map { $1 / $0 }.sorted()
        print(
            contest.name.padding(toLength: 12, withPad: " ", startingAt: 0)
                + String(
                    format: "%7d %10.2f %9.2f %8.2f   %.2f to %.2f", nodes, median(swift), median(c), median(ratios),
                    ratios[ratios.count / 4], ratios[ratios.count * 3 / 4]))
    }

    /// The time per lookup in one pass.
    private static func nanoseconds(_ pass: () -> UInt64) -> Double {
        let start = seconds()
        let sum = pass()
        precondition(sum != .max, "only so that nothing is optimised away")
        return (seconds() - start) * 1e9 / Double(hashes.count)
    }

    private static func median(_ values: [Double]) -> Double { values.sorted()[values.count / 2] }

    /// The thread's processor time, which other programs don't add to.
    private static func seconds() -> Double {
        var now = timespec()
        clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now)
        return Double(now.tv_sec) + 1e-9 * Double(now.tv_nsec)
    }
}

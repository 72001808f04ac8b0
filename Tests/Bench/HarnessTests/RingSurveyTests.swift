import Deployments
import Testing
import Verification

@testable import Harness

@Suite("The verdict on a user's ring")
struct RingSurveyTests {
    /// Rendezvous hashing, or a mistake.
    private final class Ring: NamedRing {
        private let flaw: String
        private let process: Int
        private var members: [(name: String, salt: Int)] = []
        private var removed: [(name: String, salt: Int)] = []
        /// The members at the latest lookup.
        private var table: [(name: String, salt: Int)] = []
        /// Where each member was put. A removal doesn't renumber the others.
        private var places: [String: Int] = [:]

        init(_ flaw: String, process: Int) {
            self.flaw = flaw
            self.process = process
        }

        func add(_ node: String) {
            if flaw == "revives" { members += removed }
            if flaw == "deaf", !removed.isEmpty { return }
            if flaw == "substring", members.contains(where: { $0.name.contains(node) }) { return }
            if flaw == "tombstones", removed.first?.name == node { return }
            places[node] = members.count
            members.append((node, flaw == "order" ? members.count : flaw == "salted" ? process : 0))
        }

        func remove(_ node: String) -> Bool {
            removed += members.filter { $0.name == node }
            if flaw == "stale-places", let place = places[node] {
                members.remove(at: min(place, members.count - 1))
                return true
            }
            if flaw == "prefix" { members.removeAll { $0.name.hasPrefix(node) } }
            if flaw != "sticky" { members.removeAll { $0.name == node } }
            return true
        }

        func nodes(of keys: ArraySlice<String>) -> [String] {
            if flaw != "cached" || table.count != members.count { table = members }
            let members = table
            return keys.map { key in
                if flaw == "modulo" { return members[Int(key.hashValue.magnitude % UInt(members.count))].name }
                if flaw == "number-first" { return Self.owner(ofPointFor: key, among: members.map(\.name)) }
                if flaw == "lazy" { return members.map(\.name).min() ?? "" }
                return members.map { ("\($0.name) \($0.salt) \(key)".hashValue, $0.name) }.max(by: <)?.1 ?? ""
            }
        }

        /// Each point is a number and a name, without a separator. The latest member gets a shared one.
        private static func owner(ofPointFor key: String, among names: [String]) -> String {
            let points = names.flatMap { name in (0..<20).map { ("\($0)\(name)", name) } }
            let owners = Dictionary(points) { $1 }
            return owners.max { "\($0.key) \(key)".hashValue < "\($1.key) \(key)".hashValue }?.value ?? ""
        }
    }

    @Test(
        "each mistake fails its property, and a weaker promise allows what it should",
        arguments: [
            ("none", "consistent", nil), ("salted", "deterministic", "agreement"),
            ("modulo", "minimal", "monotoneOnAdd"),
            ("modulo", "deterministic", nil), ("order", "consistent", "updateEqualsRebuild"), ("order", "minimal", nil),
            ("sticky", "deterministic", "membership"), ("lazy", "consistent", "membership"),
            ("revives", "deterministic", "membership"), ("tombstones", "consistent", "updateEqualsRebuild"),
            ("tombstones", "minimal", "membership"), ("deaf", "minimal", "membership"),
            ("prefix", "minimal", "monotoneOnRemove"), ("sticky", "consistent", "membership"),
            ("substring", "minimal", "membership"), ("stale-places", "deterministic", "membership"),
            ("cached", "deterministic", "membership"), ("number-first", "consistent", "updateEqualsRebuild"),
        ] as [(String, String, String?)])
    func verdict(flaw: String, promise: String, property: String?) throws {
        var survey = RingSurvey(nodes: 4, keys: 1_000, seed: 1)
        survey.crowd = RingCrowd(mostNodes: 8, mostKeys: 200, nanoseconds: .seconds(600))
        var processes = 0
        _ = try survey.run(try #require(.init(rawValue: promise)), seed: 1) {
            processes += 1
            return Ring(flaw, process: processes)
        }
        #expect(survey.verdicts.first { !$0.verdict.isCorrect }?.property == property)
    }

    /// A ring with one point for each node. Only two nodes of a crowd share one, which goes to the later.
    private final class Colliding: NamedRing {
        private var points: [Int: String] = [:]
        private let capacity: Int

        init(capacity: Int) { self.capacity = capacity }

        private func point(of node: String) -> Int { node.replacing("-7-node", with: "-0-node").hashValue }

        func add(_ node: String) throws {
            guard points.count < capacity else { throw DeploymentError("it is full") }
            points[point(of: node)] = node
        }

        func remove(_ node: String) -> Bool {
            points[point(of: node)] = nil
            return true
        }

        func nodes(of keys: ArraySlice<String>) -> [String] {
            keys.map { key in points.max { "\($0.key) \(key)".hashValue < "\($1.key) \(key)".hashValue }?.value ?? "" }
        }
    }

    @Test("a ring that is too slow for a crowd says so")
    func slowCrowd() throws {
        var survey = RingSurvey(nodes: 4, keys: 400, seed: 1)
        survey.crowd.nanoseconds = 0
        _ = try survey.run(.consistent, seed: 1) { Colliding(capacity: 99) }
        #expect(survey.untested?.contains("time only for") == true)
    }

    @Test(
        "a crowd shows points that nodes share, and a full ring is no violation",
        arguments: [
            ("consistent", 99, ["monotoneOnRemove", "updateEqualsRebuild"]), ("minimal", 99, ["monotoneOnRemove"]),
            ("deterministic", 99, []), ("consistent", 7, []),
        ])
    func crowd(promise: String, capacity: Int, properties: [String]) throws {
        var survey = RingSurvey(nodes: 4, keys: 400, seed: 1)
        survey.crowd = RingCrowd(mostNodes: 10, mostKeys: 400, nanoseconds: .seconds(600))
        _ = try survey.run(try #require(.init(rawValue: promise)), seed: 1) { Colliding(capacity: capacity) }
        #expect(survey.verdicts.filter { !$0.verdict.isCorrect }.map(\.property) == properties)
        #expect((survey.untested?.contains("it is full") == true) == (capacity == 7))
    }
}

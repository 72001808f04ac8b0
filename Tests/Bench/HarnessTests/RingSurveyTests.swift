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
        survey.crowds = [Self.smallCrowd]
        var processes = 0
        _ = try survey.run(try #require(.init(rawValue: promise)), seed: 1) {
            processes += 1
            return Ring(flaw, process: processes)
        }
        #expect(survey.verdicts.first { !$0.verdict.isCorrect }?.property == property)
    }

    private static let smallCrowd = RingCrowd(
        names: (0..<10).map { "crowd-\($0)" }, mostKeys: 400, nanoseconds: .seconds(600))

    /// A ring with one point for each node. The first and the last of the small crowd share one, as do Java's twins.
    private final class Colliding: NamedRing {
        private var points: [Int: String] = [:]
        /// Without one, a shared point goes to the later node, and leaves with either.
        private let flaw: String

        init(_ flaw: String) { self.flaw = flaw }

        private func point(of node: String) -> Int {
            node.replacing("crowd-9", with: "crowd-0").replacing("Aa", with: "BB").hashValue
        }

        func add(_ node: String) throws {
            if flaw == "full", points.count == 7 { throw DeploymentError("it is full") }
            if flaw == "clashes", points[point(of: node)] != nil { throw DeploymentError("the point is taken") }
            points[point(of: node)] = node
        }

        func remove(_ node: String) throws -> Bool {
            let isTaken = points[point(of: node)] != node
            if flaw == "raises", isTaken { throw DeploymentError("it has no such point") }
            if flaw == "keeps", node.hasPrefix("crowd") { return true }
            points[point(of: node)] = nil
            return true
        }

        func nodes(of keys: ArraySlice<String>) -> [String] {
            keys.map { key in points.max { "\($0.key) \(key)".hashValue < "\($1.key) \(key)".hashValue }?.value ?? "" }
        }
    }

    private func survey(_ flaw: String, _ promise: RingSurvey.Promise, _ crowd: RingCrowd) throws -> RingSurvey {
        var survey = RingSurvey(nodes: 4, keys: 400, seed: 1)
        survey.crowds = [crowd]
        _ = try survey.run(promise, seed: 1) { Colliding(flaw) }
        return survey
    }

    @Test("a ring that is too slow for a crowd says so")
    func slowCrowd() throws {
        var crowd = Self.smallCrowd
        crowd.nanoseconds = 0
        #expect(try survey("", .consistent, crowd).untested?.contains("added only 2 nodes") == true)
    }

    @Test("twins show a shared point in a small ring")
    func twins() throws {
        let crowd = RingCrowd(names: RingCrowd.twins.names, mostKeys: 400, nanoseconds: .seconds(600))
        #expect(try survey("", .minimal, crowd).verdicts.contains(where: \.verdict.isViolated))
    }

    @Test(
        "a crowd shows points that nodes share, and only a full ring is excused",
        arguments: [
            ("consistent", "", ["monotoneOnRemove", "updateEqualsRebuild"]), ("minimal", "", ["monotoneOnRemove"]),
            ("deterministic", "", []), ("consistent", "full", []), ("minimal", "raises", ["shared-points"]),
            ("minimal", "keeps", ["membership"]), ("minimal", "clashes", ["shared-points"]),
        ])
    func crowd(promise: String, flaw: String, properties: [String]) throws {
        let survey = try survey(flaw, try #require(.init(rawValue: promise)), Self.smallCrowd)
        #expect(survey.verdicts.filter { !$0.verdict.isCorrect }.map(\.property) == properties)
        #expect((survey.untested?.contains("it is full") == true) == (flaw == "full"))
    }
}

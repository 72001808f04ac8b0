import ProtocolKit
import UserText

/// A fault as people write it: it may name several nodes, and say how long it lasts. `kill 0,1 for 1s` is four faults.
struct FaultPhrase {
    static let all = "all"
    private static let rest = "rest"
    private static let followers = "followers"
    private static let verbsForSeveral = ["kill", "restart", "pause", "resume", "wipe", "power-off"]

    private static let spellings: [(typed: String, meant: String)] = [
        (", ", ","), ("->", ">"), (" > ", ">"), (" |", "|"), ("| ", "|"), ("poweroff", "power-off"),
        ("power off", "power-off"), ("power-loss", "power-off"), ("power loss", "power-off"), ("kill -9 ", "kill "),
        ("all followers", "followers"), (" the ", " "), (" node ", " "), (" nodes ", " "), (" and ", ","),
        ("leader>followers", "leader>rest"), ("followers>leader", "rest>leader"),
        ("former leader", FaultResolver.formerLeader), ("old leader", FaultResolver.formerLeader),
    ]

    private static let synonyms = ["crash": "kill", "isolate": "partition", "cut": "partition"]

    /// Without the length.
    private var words: [String]
    /// In nanoseconds; nil if the text has none.
    var length: UInt64?

    init(_ text: String) throws(FaultTextError) {
        words = Self.spellings.reduce(text) { $0.replacing($1.typed, with: $1.meant) }.split(separator: " ").map(
            String.init)
        words = words.enumerated().map(Self.withoutCapitals).map(Self.withoutHostNames)
        if words.count == 3, Self.verbsForSeveral.contains(words[0]), words[2].last?.isLetter == true,
            Quantity.duration(words[2]) != nil
        {
            throw FaultTextError(text, "write its length as 'for \(words[2])'")
        }
        if words.count > 3, words[words.count - 3] == "for", words.last == "torn" {
            words.insert(words.removeLast(), at: words.count - 2)
        }
        if words.count > 2, words[words.count - 2] == "for" {
            length = Quantity.duration(words.removeLast())
            words.removeLast()
            guard let length, (1...DurationText.bound).contains(length) else {
                throw FaultTextError(text, "'for' takes a time of at most a day, such as 1s")
            }
        }
        completeWords()
        if let advice = adviceOnNames ?? adviceOnGroups { throw FaultTextError(text, advice) }
        for target in targets.isEmpty ? [""] : targets where words != ["restart"] {
            _ = try Fault(parsing: self.text(for: target)) { _ in NodeID(0) }
        }
    }

    /// Takes `crash 0`, `kill 0 1`, `isolate leader` and `slow disk 0 10x` for what they mean.
    private mutating func completeWords() {
        guard words.count > 1, let last = words.last else { return }
        words[0] = Self.synonyms[verb] ?? verb
        if Self.verbsForSeveral.contains(verb), words.dropFirst().allSatisfy({ Int($0) != nil }) {
            words = [verb, words.dropFirst().joined(separator: ",")]
        }
        if verb == "partition", words.count == 4, words[2] == "from" { words = [verb, "\(words[1])|\(last)"] }
        if verb == "partition", words.count == 2, !words[1].contains("|") { words[1] += "|\(Self.rest)" }
        if verb == "slow", last.last == "x" { words[words.count - 1] = "x" + last.dropLast() }
    }

    private var adviceOnNames: String? {
        if verb == "stop" { return "write 'kill' to end a node, or 'pause' to freeze it" }
        guard Fault.forms.contains(where: { $0.split(separator: " ").first == verb[...] }) else {
            return "write one like 'kill 0' or 'pause 0'; 'coordbench list faults' says which systems take which"
        }
        if let sides, Set([sides.first, sides.second]) == ["clients", "servers"] {
            return "name the clients by their numbers, as in 'partition c0,c1|rest'"
        }
        if verb == "partition", words.last?.count(where: { $0 == "|" }) ?? 0 > 1 {
            return "a partition has two sides, as in 'partition 0|rest'"
        }
        if targets.contains("random") { return "name a node, as in '\(verb) 0'; 'coordbench torture' draws faults" }
        let hasRange = targets.contains { $0.first?.isNumber == true && $0.contains("-") }
        return hasRange ? "name each node, as in '0,1'" : nil
    }

    /// A slow node or link keeps its role, so a group of roles would strike the same one again and again.
    private var adviceOnGroups: String? {
        if verb == "slow", !namesFixedNodes, targets.count > 1 || needsNodeCount {
            return "name several nodes by their numbers, as in '\(text(for: "1,2"))'"
        }
        guard ["delay", "clog"].contains(verb), words.count == 3 else { return nil }
        let ends = words[1].split(separator: ">").map(String.init)
        let isGroup = words[1].contains(",") || ends.contains(where: [Self.all, Self.rest, Self.followers].contains)
        guard isGroup || ends.count == 1 else { return nil }
        return "--rtt slows all links; or write one fault for each link, as in '\(verb) 0>1 \(words[2])'"
    }

    /// A system's own roles and crash points keep their spelling.
    private static func withoutCapitals(place: Int, word: String) -> String {
        let known = [all, followers, ClusterRoles.leader, ClusterRoles.follower, "for", "disk"]
        return place == 0 || known.contains(word.lowercased()) ? word.lowercased() : word
    }

    /// Turns `n1`, the name of a node's host, into the node's number.
    private static func withoutHostNames(_ word: String) -> String {
        let characters = Array(",\(word),")
        let places = characters.indices.dropFirst().dropLast().filter {
            !(characters[$0] == "n" && ",|>".contains(characters[$0 - 1]) && characters[$0 + 1].isNumber)
        }
        return String(places.map { characters[$0] })
    }

    var verb: String { words.first ?? "" }

    /// The text without the length.
    var text: String { words.joined(separator: " ") }

    /// The nodes, roles or clients as they are written; empty for a fault that takes no list of them.
    var targets: [String] {
        guard let targetPlace else { return [] }
        return words[targetPlace].split(separator: ",", omittingEmptySubsequences: false).map(String.init)
    }

    private var targetPlace: Int? {
        if words.starts(with: ["slow", "disk"]), words.count > 2 { return 2 }
        return Self.verbsForSeveral.contains(verb) && words.count > 1 ? 1 : nil
    }

    private var namesFixedNodes: Bool { targets.allSatisfy { $0 == Self.all || Int($0) != nil } }

    var needsNodeCount: Bool { targets.contains(Self.all) || targets.contains(Self.followers) }

    /// The targets one by one. The leader is last, since no node follows once it is struck.
    func targets(among nodes: Int) -> [String] {
        let each = targets.flatMap { target in
            switch target {
            case Self.all: (0..<nodes).map { "\($0)" }
            case Self.followers: Array(repeating: ClusterRoles.follower, count: max(1, nodes - 1))
            default: [target]
            }
        }
        return each.filter { $0 != ClusterRoles.leader } + each.filter { $0 == ClusterRoles.leader }
    }

    /// The fault of one target.
    func text(for target: String) -> String {
        if let sides { return "partition \(sides.first)|\(Self.rest)" }
        var single = words
        if let targetPlace { single[targetPlace] = target }
        return single.joined(separator: " ")
    }

    /// The sides of a partition. If one stands for all others, it is the second.
    private var sides: (first: String, second: String)? {
        guard verb == "partition", words.count == 2 else { return nil }
        let parts = words[1].split(separator: "|", omittingEmptySubsequences: false).map(String.init)
        guard parts.count == 2 else { return nil }
        return [Self.rest, Self.followers].contains(parts[0]) ? (parts[1], parts[0]) : (parts[0], parts[1])
    }

    /// Refuses a partition whose second side isn't all that the first lacks.
    func checkSides(among nodes: Int?) throws(FaultTextError) {
        guard let sides, sides.second != Self.rest, sides != (ClusterRoles.leader, Self.followers) else { return }
        let names = "\(sides.first),\(sides.second)".split(separator: ",").map(String.init)
        let members = names.filter { $0.first != "c" || Int($0.dropFirst()) == nil }
        guard let nodes, Set(names).count == names.count, Set(members) == Set((0..<nodes).map { "\($0)" }) else {
            throw FaultTextError(text, "name each node on one side, or write '\(firstText)'")
        }
    }

    /// The first of the faults that it stands for.
    var firstText: String { text(for: targets(among: 1).first ?? "") }

    /// The fault that ends this one; nil if there is none.
    var ending: String? {
        let hasRoles = !FaultResolver.roles(in: text).isEmpty
        switch Fault(stored: firstText) {
        case .kill, .wipe, .client(_, .kill): return "restart \(words[1])"
        case let form? where form.powerLoss != nil: return "restart \(words[1])"
        case .pause, .client(_, .pause): return "resume \(words[1])"
        case .partition, .oneWay, .delay: return "heal"
        case .slowDisk where namesFixedNodes: return "slow disk \(words[2]) x1"
        case .loss, .duplicate, .reorder: return "\(verb) 0"
        case .order(.join(let node)) where !hasRoles: return "leave \(node)"
        case .order(.leave(let node)) where !hasRoles: return "join \(node)"
        default: return nil
        }
    }
}

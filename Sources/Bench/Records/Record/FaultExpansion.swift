import ProtocolKit

/// Turns faults that name several nodes into one for each node. It takes a schedule's faults in the order of their times.
package struct FaultExpansion {
    private let nodes: Int?
    private let isSimulated: Bool
    /// The nodes or roles that each earlier fault has stopped, and that are still down.
    private var down: [[String]] = []
    private var paused: [[String]] = []

    /// - Parameters:
    ///   - nodes: nil if their number isn't known.
    ///   - isSimulated: whether a killed node has lost its unsynced data already.
    package init(nodes: Int?, isSimulated: Bool = false) {
        self.nodes = nodes
        self.isSimulated = isSimulated
    }

    package mutating func expand(_ fault: TimedFault) throws(FaultTextError) -> [TimedFault] {
        guard fault.command == nil else { return [fault] }
        return try texts(of: try FaultPhrase(fault.text)).enumerated().map { place, text in
            var single = fault
            if place > 0, fault.cue != nil { single.cue = .atOnce }
            single.text = text
            return single
        }
    }

    private mutating func texts(of phrase: FaultPhrase) throws(FaultTextError) -> [String] {
        if phrase.text == "restart" {
            let group = down.popLast() ?? []
            return group.count > 1 ? group.map { "restart \($0)" } : [phrase.text]
        }
        guard nodes != nil || !phrase.needsNodeCount else { throw FaultTextError(phrase.text, "it needs --nodes here") }
        try phrase.checkSides(among: nodes)
        var targets = phrase.targets(among: nodes ?? 0)
        switch Fault(stored: phrase.firstText) {
        case .restart: Self.end(&targets, of: phrase, among: &down)
        case .resume: Self.end(&targets, of: phrase, among: &paused)
        case .pause:
            Self.spare(down + paused, among: &targets, of: phrase)
            paused.append(targets)
        case .syncError, .diskFull, .lostSuffix, .tornWrite:
            down.append(phrase.text.split(separator: " ").suffix(1).map(String.init))
        case let form? where form.killedNode != nil:
            // A killed node still has unsynced data to lose.
            if form.powerLoss != nil, !isSimulated, phrase.targets == [FaultPhrase.all] { down = [] }
            Self.spare(down, among: &targets, of: phrase)
            down.append(targets)
            endPauses(of: targets, areAll: phrase.targets == [FaultPhrase.all])
        default: break
        }
        return targets.isEmpty ? [phrase.firstText] : targets.map(phrase.text(for:))
    }

    private mutating func endPauses(of killed: [String], areAll: Bool) {
        let left = paused.map { $0.filter { !areAll && (Int($0) == nil || !killed.contains($0)) } }
        paused = left.filter { !$0.isEmpty }
    }

    /// `all` leaves out the nodes that are struck already. Those that roles have named are known only in the run.
    private static func spare(_ struck: [[String]], among targets: inout [String], of phrase: FaultPhrase) {
        let names = struck.flatMap(\.self)
        guard phrase.targets == [FaultPhrase.all], names.count < targets.count else { return }
        if names.allSatisfy(targets.contains) {
            targets.removeAll(where: names.contains)
        } else {
            targets = Array(repeating: FaultResolver.other, count: targets.count - names.count)
        }
    }

    /// After `restart` and `resume`, `all` means the nodes that need it.
    private static func end(_ targets: inout [String], of phrase: FaultPhrase, among struck: inout [[String]]) {
        if phrase.targets == [FaultPhrase.all], !struck.isEmpty { targets = struck.flatMap(\.self) }
        for target in targets {
            guard let group = struck.lastIndex(where: { $0.contains(target) }) ?? struck.indices.last else { return }
            struck[group].remove(at: struck[group].firstIndex(of: target) ?? 0)
            struck.removeAll(where: \.isEmpty)
        }
    }
}

extension [TimedFault] {
    /// The faults for people: those of one kind and one time are one, as in `kill 0,1`.
    package var merged: [TimedFault] {
        var all: [TimedFault] = []
        for fault in asGiven {
            guard let last = all.last, last.afterNanoseconds == fault.afterNanoseconds,
                (last.origin ?? fault.origin) == nil,
                let earlier = try? FaultPhrase(last.text), let next = try? FaultPhrase(fault.text),
                !next.targets.isEmpty,
                earlier.text(for: "") == next.text(for: "")
            else {
                all.append(fault)
                continue
            }
            all[all.count - 1].text = next.text(for: (earlier.targets + next.targets).joined(separator: ","))
        }
        return all
    }
}

/// The looks of one check, and the figures that follow from their sequence.
struct MemberHistory {
    /// The lag from which a member counts as lagging, in nanoseconds. Some products report positions once a second.
    static let longestLag: UInt64 = 3_000_000_000

    /// Each with the time of its start, and never empty.
    private(set) var looks: [(time: UInt64, look: ClusterLook)]

    /// The disagreements in each look.
    private(set) var disputes: [[Disagreement]] = []
    private(set) var data = DataAgreement()

    init(_ first: ClusterLook, at time: UInt64) {
        looks = []
        add(first, at: time)
    }

    mutating func add(_ look: ClusterLook, at time: UInt64) {
        looks.append((time, look))
        disputes.append(Disagreement.all(among: look.views))
        data.add(look.views, at: time)
    }

    /// Whether the last two looks agree, so that neither is a passing moment.
    var isSettled: Bool { looks.count > 2 && looks[looks.count - 1].look.shape == looks[looks.count - 2].look.shape }

    /// The last look, with its lagging members marked.
    var last: ClusterLook {
        var look = looks[looks.count - 1].look
        for group in look.groups.indices {
            for (place, member) in look.groups[group].members.enumerated() {
                look.groups[group].members[place].isLagging =
                    lag(of: member)?.nanoseconds ?? 0 >= Self.longestLag || isAhead(member)
            }
        }
        return look
    }

    private func sightings(of member: MemberLook) -> [(time: UInt64, own: MemberLook, group: MemberGroup)] {
        looks.compactMap { time, look in
            look.groups.lazy.compactMap { group in
                group.members.first { $0.identity == member.identity }.map { (time, $0, group) }
            }.first
        }
    }

    /// The median time of the member's reads, in nanoseconds; nil if none was timed.
    func readNanoseconds(of member: MemberLook) -> UInt64? {
        let times = sightings(of: member).compactMap(\.own.readNanoseconds).sorted()
        return times.isEmpty ? nil : times[(times.count - 1) / 2]
    }

    /// The number of looks that the member didn't answer.
    func misses(of member: MemberLook) -> Int { sightings(of: member).count(where: \.own.isDown) }

    /// The longest time for which the member lacked something that the leader had; nil if positions aren't shown.
    func lag(of member: MemberLook) -> (nanoseconds: UInt64, isLowerBound: Bool)? {
        let seen = sightings(of: member)
        // A new leader may begin with other positions.
        let leader = seen.last?.group.leaders.first?.identity
        let led = seen.compactMap { time, _, group in
            group.leaders.first { $0.identity == leader }?.position.map { (time: time, position: $0) }
        }
        guard let first = led.first else { return nil }
        return seen.compactMap { time, own, _ -> (nanoseconds: UInt64, isLowerBound: Bool)? in
            guard let position = own.position, time >= first.time else { return nil }
            let since = led.first { $0.position > position && $0.time < time }?.time
            return (time - (since ?? time), since == first.time)
        }.max { $0.nanoseconds < $1.nanoseconds }
    }

    /// Whether the member has long had a position that its leader still hasn't reached.
    func isAhead(_ member: MemberLook) -> Bool {
        let seen = sightings(of: member)
        guard let now = seen.last, let lead = now.group.leaders.first?.position,
            let then = seen.last(where: { now.time - $0.time >= Self.longestLag })
        else { return false }
        return [then, now].allSatisfy { $0.own.role != .leader && $0.own.position ?? 0 > lead }
    }

    /// The members that took over during the check, and whether a leader was missing or elected again.
    var elections: (successors: [String], hasOthers: Bool) {
        let names = looks.map { $0.look.groups.flatMap(\.leaders).map { (identity: $0.identity, name: $0.name) } }
            .filter { !$0.isEmpty }
        let successors = zip(names, names.dropFirst()).flatMap { former, next in
            next.filter { new in !former.contains { $0.identity == new.identity } }.map(\.name)
        }
        let numbers = Set(looks.compactMap(\.look.groups.first?.election))
        return (successors, numbers.count > 1 || looks.contains { $0.look.isReached && !$0.look.isServing })
    }
}

import Testing

@testable import RealSystems

@Suite("The moments at which a member turns to another file")
struct SyncMomentsTests {
    private static let logs = Array(repeating: "log", count: 9)

    /// Returns the position of the sync before which the power goes.
    @discardableResult
    private func sync(_ names: [String], _ moments: inout SyncMoments) -> Int? {
        names.firstIndex { moments.note(SyncMoments.Label(name: $0), at: 0) }
    }

    private static let cycle = logs + logs + ["table", "folder"] + logs
    private static let quiet = Array(repeating: "log", count: 2_000)

    /// Cuts the power for as long as that is due, and returns the places. Each life of the member has the next syncs.
    private func cut(_ moments: inout SyncMoments, lives: (_ number: Int) -> [String]) -> [Int?] {
        var places: [Int?] = []
        while moments.isDue || moments.isRecoveryDue, places.count < 50 {
            if moments.isDue { moments.aimUnderLoad() } else { moments.aimAtRecovery() }
            moments.noteDeath(of: 0)
            places.append(sync(lives(places.count), &moments))
            moments.giveUpAim()
        }
        return places
    }

    @Test("a checkpoint gets a loss before each of its syncs, and after the next answers")
    func checkpoint() {
        var moments = SyncMoments()
        sync(Self.logs, &moments)
        #expect(!moments.isDue)
        sync(Self.cycle, &moments)
        #expect(cut(&moments) { _ in Self.cycle } == [18, 19, 20, 21])
        #expect(moments.gap == nil)
    }

    @Test("work of the load that doesn't come again is no pass")
    func once() {
        var moments = SyncMoments()
        sync(Self.cycle, &moments)
        #expect(cut(&moments) { _ in Self.quiet }.count == 7)
        #expect(moments.gap?.contains("rare sync of folder") == true)
    }

    @Test("work that only the further losses have caused gets brief attempts, and can't prevent a pass")
    func afterWindow() {
        var moments = SyncMoments()
        moments.endWindow(after: 0)
        sync(Self.cycle, &moments)
        _ = moments.note([RecoveryWatch.Step(name: "table", kind: .drop)])
        #expect(cut(&moments) { _ in Self.quiet }.count == 4)
        #expect(moments.gap == nil)
    }

    @Test("each kind of file that is removed gets a loss, although all syncs look alike")
    func removal() {
        var moments = SyncMoments()
        let log = SyncMoments.Label(name: "log")
        sync(Self.logs + Self.logs, &moments)
        _ = moments.note(log, at: 0, afterRemoving: ["segment", "table"])
        moments.aimUnderLoad()
        let atSegment = moments.note(log, at: 0, afterRemoving: ["segment"])
        #expect(moments.gap?.contains("rare removal of table") == true)
        moments.aimUnderLoad()
        let cuts = ["segment", "table"].map { moments.note(log, at: 0, afterRemoving: [$0]) }
        #expect(atSegment && cuts == [false, true] && moments.gap == nil)
    }

    @Test("a file that is overwritten in place is torn many times, or there is no pass", arguments: [8, 50])
    func tears(cycles: Int) {
        var moments = SyncMoments()
        sync(Self.cycle, &moments)
        moments.overwrittenFiles = ["table", "log"]
        let places = cut(&moments) { $0 < cycles ? Self.cycle : Self.quiet }
        #expect(places.count { $0 == 18 } == min(cycles, 12))
        #expect((moments.gap == nil) == (cycles > 12))
    }

    @Test("a loss before a sync doesn't stand for one after it")
    func halfTested() {
        var moments = SyncMoments()
        sync(Self.cycle, &moments)
        _ = cut(&moments) { $0 < 2 ? Self.cycle : Self.quiet }
        #expect(moments.neededFiles.map(\.name) == ["folder"])
    }

    @Test("work that follows only some restarts is met by further ones")
    func afterRestart() {
        var moments = SyncMoments()
        sync(Self.cycle, &moments)
        _ = cut(&moments) { $0 % 4 == 3 ? Self.cycle : Self.quiet }
        #expect(moments.gap == nil)
    }

    @Test("the work of a start or of a fault costs one wait", arguments: [true, false])
    func excused(isStart: Bool) {
        var moments = SyncMoments()
        if !isStart { sync(Self.logs + Self.logs, &moments) }
        sync(Self.logs, &moments)
        _ = moments.note(SyncMoments.Label(name: "epoch"), at: 0, isOfPlainLoad: isStart)
        sync(Self.logs, &moments)
        #expect(cut(&moments) { _ in Self.quiet }.count == 1)
        #expect(moments.gap == nil)
    }

    @Test("work after a fault is waited for as long as the window, and is needed once the plain load repeats it")
    func workAfterFault() {
        var moments = SyncMoments()
        for name in Self.cycle { _ = moments.note(SyncMoments.Label(name: name), at: 0, isOfPlainLoad: false) }
        moments.endWindow(after: 20_000_000_000)
        moments.aimUnderLoad()
        #expect(moments.longestWaitNanoseconds == 25_000_000_000 && moments.gap == nil)
        _ = cut(&moments) { $0 == 0 ? Self.cycle : Self.quiet }
        #expect(moments.gap?.contains("rare sync of table") == true)
    }

    /// Two members that have each removed a segment in the window.
    private func replicas() -> SyncMoments {
        var moments = SyncMoments()
        for member in 0..<2 {
            for _ in 0..<20 { _ = moments.note(SyncMoments.Label(name: "log"), at: member) }
            _ = remove(at: member, &moments)
        }
        return moments
    }

    private func remove(at member: Int, _ moments: inout SyncMoments) -> Bool {
        moments.note(SyncMoments.Label(name: "log"), at: member, afterRemoving: ["segment"])
    }

    @Test("another member goes on until it reaches the same moment")
    func sameMoment() {
        var moments = replicas()
        moments.aimUnderLoad()
        var stops = [remove(at: 0, &moments)]
        stops.append(moments.note(SyncMoments.Label(name: "log"), at: 1))
        stops.append(remove(at: 1, &moments))
        moments.giveUpAim()
        stops.append(remove(at: 1, &moments))
        #expect(stops == [true, false, true, false])
    }

    @Test("a removal also gets a loss while each other member lags, or there is no pass", arguments: [[0, 1], [1]])
    func lag(removers: [Int]) {
        var moments = replicas()
        moments.hasLaggards = true
        var slowMembers: [Int?] = []
        while moments.isDue, slowMembers.count < 20 {
            moments.aimUnderLoad()
            slowMembers.append(moments.slowMember)
            _ = removers.first { remove(at: $0, &moments) }
            moments.giveUpAim()
        }
        #expect(slowMembers == (removers == [1] ? [nil, 0, 1, 1, 1] : [nil, 0, 1]))
        #expect((moments.gap?.contains("segment while node 1 lagged") == true) == (removers == [1]))
    }

    @Test("such a loss is repeated while some other member doesn't get to the removal", arguments: [3, 2])
    func together(removers: Int) {
        var moments = replicas()
        _ = moments.note(SyncMoments.Label(name: "log"), at: 2)
        moments.hasLaggards = true
        var losses = 0
        while moments.isDue, losses < 20 {
            moments.aimUnderLoad()
            for member in 0..<removers { _ = remove(at: member, &moments) }
            moments.giveUpAim()
            losses += 1
        }
        #expect(losses == (removers == 3 ? 4 : 12) && moments.gap == nil)
    }

    @Test("a recovery has a moment at each step that destroys data")
    func recovery() {
        var moments = SyncMoments()
        sync(Self.logs, &moments)
        moments.noteDeath(of: 0)
        sync(["table", "folder"] + Self.logs, &moments)
        #expect(!moments.isDue && !moments.isRecoveryDue)
        let steps = [RecoveryWatch.Step(name: "log", kind: .drop), RecoveryWatch.Step(name: "table", kind: .rewrite)]
        var cuts = [steps.firstIndex { moments.note([$0]) }]
        while moments.isRecoveryDue, cuts.count < 9 {
            moments.aimAtRecovery()
            cuts.append(steps.firstIndex { moments.note([$0]) })
        }
        #expect(cuts == [nil, 0, 1])
        #expect(moments.gap == nil)
    }

    @Test("a step that follows only a loss within a checkpoint gets such a loss again", arguments: 18...21)
    func replay(place: Int) {
        var moments = SyncMoments()
        let step = RecoveryWatch.Step(name: "table", kind: .drop)
        sync(Self.cycle, &moments)
        var losses = 0
        while moments.isDue || moments.isRecoveryDue, losses < 50 {
            let isDouble = !moments.isDue
            if isDouble { moments.aimAtCauseOfStep() } else { moments.aimUnderLoad() }
            moments.noteDeath(of: 0)
            let cut = sync(Self.cycle, &moments)
            if isDouble { moments.aimAtRecovery() }
            if cut == place { _ = moments.note([step]) }
            moments.giveUpAim()
            losses += 1
        }
        #expect(losses == 5 && moments.gap == nil)
    }

    @Test(
        "a step that no later recovery repeats is no pass, unless it has cut off the log's end",
        arguments: [RecoveryWatch.Step.Kind.drop, .trim], ["log", "table"])
    func missedStep(kind: RecoveryWatch.Step.Kind, name: String) {
        var moments = SyncMoments()
        sync(Self.logs, &moments)
        moments.noteDeath(of: 0)
        _ = moments.note([RecoveryWatch.Step(name: name, kind: kind)])
        let isNeeded = kind == .drop || name == "table"
        #expect(cut(&moments) { _ in Self.quiet }.count == (isNeeded ? 6 : 3))
        #expect((moments.gap?.contains("recovery changes \(name)") == true) == isNeeded)
    }
}

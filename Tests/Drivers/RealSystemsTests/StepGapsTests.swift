import Records
import Testing

@testable import RealSystems

@Suite("The gaps between a request's steps")
struct StepGapsTests {
    /// Returns the position of the step before which each crash has come.
    private func crashes(demand: StepGaps.Demand, in request: (Int) -> [StepGaps.Step]) -> [Int] {
        var gaps = StepGaps(tellsMembersApart: false)
        // Some requests come before the first kill is due.
        for step in (0..<3).flatMap(request) { _ = gaps.gap(before: step, of: 1, in: 0) }
        var places: [Int] = []
        for number in 3..<50 {
            for (place, step) in request(number).enumerated() {
                guard let gap = gaps.gap(before: step, of: 1, in: 0) else { continue }
                if gaps.takeCrash(in: gap, demand) != nil { places.append(place) }
            }
        }
        return places
    }

    @Test("two files whose names differ only by a number have the first gap between them")
    func twoFiles() {
        let transfer: [StepGaps.Step] = [.file("/0.log"), .file("/0.log"), .file("/1.log"), .answer, .answer]
        #expect(crashes(demand: .betweenFiles) { _ in transfer } == [2])
        #expect(crashes(demand: .untested) { _ in transfer } == [0, 1, 2, 3])
        #expect(crashes(demand: .testedOnce) { _ in transfer } == [0, 1, 2, 3, 0, 1, 2, 3])
    }

    @Test("a thread that only logs gets a crash within a record, and one between two")
    func logger() {
        #expect(crashes(demand: .untested) { _ in [.file("/log"), .file("/log")] } == [0, 1])
    }

    @Test("work that a node does only while another is down counts as untested", arguments: [false, true])
    func takeover(isUsual: Bool) {
        var gaps = StepGaps(tellsMembersApart: false)
        let compaction: [StepGaps.Step] = [.answer, .truncation("log"), .file("/log")]
        for step in isUsual ? compaction : [.answer] { _ = gaps.gap(before: step, of: 1, in: 0) }
        gaps.noteKill(of: 0)
        for step in compaction { _ = gaps.gap(before: step, of: 2, in: 1) }
        gaps.noteStart(of: 0)
        #expect(gaps.hasUntestedTakeover != isUsual)
    }

    @Test("each step of a takeover gets one crash, and a usual step none")
    func crashesInTakeover() {
        var gaps = StepGaps(tellsMembersApart: false)
        for step in [StepGaps.Step.answer, .file("/log"), .answer] { _ = gaps.gap(before: step, of: 1, in: 0) }
        let steps: [StepGaps.Step] = [.file("/log"), .answer, .truncation("log"), .file("/log"), .answer]
        // An earlier takeover has outlasted the restart.
        gaps.noteKill(of: 0)
        gaps.noteStart(of: 0)
        for step in steps { _ = gaps.gap(before: step, of: 3, in: 2) }
        gaps.noteKill(of: 0)
        let crashes = (steps + steps).enumerated().filter { _, step in
            gaps.gap(before: step, of: 2, in: 1).flatMap { gaps.takeCrash(in: $0, .ofTakeover) } != nil
        }
        #expect(crashes.map(\.offset).starts(with: [2, 3]))
        #expect(crashes.allSatisfy { $0.offset % steps.count > 1 })
    }

    @Test("a step that only a later recovery has gets a crash at once, and only one")
    func laterRecovery() {
        var gaps = StepGaps(tellsMembersApart: false)
        let crashes = ["/log", "/log", "/ledger", "/ledger"].enumerated().map { start, file in
            _ = gaps.gap(before: .truncation("log"), of: UInt32(start), in: 0)
            return gaps.gap(before: .file(file), of: UInt32(start), in: 0).flatMap {
                gaps.takeCrash(in: $0, .ofRecovery)
            }
        }
        #expect(crashes == [.newStep, nil, .newStep, nil])
    }

    @Test("temporary files with ever new names count as one")
    func temporaryFiles() {
        let places = crashes(demand: .untested) {
            [.file("/tmp" + String(repeating: "x", count: $0)), .name("new"), .answer]
        }
        #expect(places == [0, 1, 2])
    }

    @Test("the steps of a checkpoint are rare, and get crashes from its second time on")
    func checkpoint() {
        var gaps = StepGaps(tellsMembersApart: false)
        let requests = Array(repeatElement([StepGaps.Step.file("/log"), .answer], count: 200).joined())
        for step in requests { _ = gaps.gap(before: step, of: 1, in: 0) }
        func aimedSteps() -> [StepGaps.Step] {
            (requests + [.file("/snapshot"), .name("new"), .truncation("log"), .answer]).filter { step in
                gaps.gap(before: step, of: 1, in: 0).flatMap { gaps.takeCrash(in: $0, .rare) } != nil
            }
        }
        #expect(aimedSteps().isEmpty)
        #expect(aimedSteps() == [.file("/snapshot"), .name("new"), .truncation("log")])
    }

    @Test("the first request after a start is no part of the recovery")
    func recovery() {
        var gaps = StepGaps(tellsMembersApart: false)
        let request: [StepGaps.Step] = [.truncation("log"), .answer]
        for step in request + request { _ = gaps.gap(before: step, of: 1, in: 0) }
        gaps.noteStart(of: 0)
        let aimed = [(2, StepGaps.Step.name("new")), (3, .truncation("log"))].filter { thread, step in
            gaps.gap(before: step, of: thread, in: 0).flatMap { gaps.takeCrash(in: $0, .ofRecovery) } != nil
        }
        #expect(aimed.map(\.1) == [.name("new")])
    }

    @Test("resumed work gets its crash after so many changes of the requests' files, by any member", arguments: [1, 2])
    func resumedWork(changes: Int) {
        var gaps = StepGaps(tellsMembersApart: true)
        let request: [StepGaps.Step] = [.file("/log"), .answer]
        for step in request + request + request { _ = gaps.gap(before: step, of: 1, in: 0) }
        for member in 0..<2 { gaps.noteStart(of: member) }
        let recovery: [(member: Int, step: StepGaps.Step)] = [
            (0, .file("/settings")), (0, .file("/settings")), (0, .message("peer")), (1, .file("/log")),
            (1, .message("peer")), (0, .file("/log")), (0, .file("/log")),
        ]
        let first = recovery.firstIndex { member, step in
            let sighting = gaps.gap(before: step, of: UInt32(2 + member), in: member)
            return sighting.flatMap { gaps.takeCrash(in: $0, .afterChanges(changes)) } != nil
        }
        #expect(first == 4 + changes)
    }

    @Test("a gap gets further crashes if one has left work, and three if it is within a request", arguments: [0, 1])
    func leavingWork(changes: Int) {
        var gaps = StepGaps(tellsMembersApart: false)
        let request: [StepGaps.Step] = [.file("/log"), .file("/log"), .answer]
        for step in request + request { _ = gaps.gap(before: step, of: 1, in: 0) }
        var crashes = [0, 0, 0]
        for _ in 0..<20 {
            let sightings = request.map { gaps.gap(before: $0, of: 1, in: 0) }
            let place = sightings.firstIndex { $0.flatMap { gaps.takeCrash(in: $0, .leavingWork(crashes: 4)) } != nil }
            guard let place else { break }
            crashes[place] += 1
            gaps.noteStart(of: 0)
            if place == 1, changes == 1 { _ = gaps.gap(before: .file("/log"), of: 2, in: 0) }
            gaps.noteEndOfIdleRecovery()
        }
        #expect(crashes == [1, changes == 1 ? 5 : 3, 1])
    }

    @Test("a request is in parts if a change follows another of its steps, however rarely", arguments: [1, 2])
    func requestsInParts(writes: Int) {
        var gaps = StepGaps(tellsMembersApart: false)
        let usual: [StepGaps.Step] = [.file("/log"), .answer]
        let rare = repeatElement(StepGaps.Step.file("/log"), count: writes) + [.answer]
        for step in repeatElement(usual, count: 400).joined() + rare { _ = gaps.gap(before: step, of: 1, in: 0) }
        #expect(gaps.hasRequestsInParts == (writes == 2))
    }

    @Test(
        "a thread that ends after one change is a part of a request, and gets its own crash", arguments: [false, true])
    func passingThreads(isPassing: Bool) {
        var gaps = StepGaps(tellsMembersApart: false)
        var struck: [UInt32] = []
        for thread in UInt32(2)..<400 {
            let steps: [(StepGaps.Step, UInt32)] = [
                (.file("/log"), 1), (.answer, 1), (.file("/log"), thread), (.answer, isPassing ? 1 : thread),
            ]
            for (step, own) in steps {
                let sighting = gaps.gap(before: step, of: own, in: 0)
                guard let sighting, thread > 5 else { continue }
                if gaps.takeCrash(in: sighting, .untested) != nil { struck.append(own) }
            }
        }
        #expect(gaps.hasRequestsInParts == isPassing)
        #expect(struck.count { $0 != 1 } == (isPassing ? 1 : 0))
    }

    @Test("a recovery that uses a checkpoint's steps gets crashes of its own")
    func checkpointInRecovery() {
        var gaps = StepGaps(tellsMembersApart: false)
        let requests = Array(repeatElement([StepGaps.Step.file("/log"), .answer], count: 400).joined())
        let checkpoint: [StepGaps.Step] = [.name("old"), .file("/snapshot")]
        for step in (0..<3).flatMap({ _ in requests + checkpoint }) {
            _ = gaps.gap(before: step, of: 1, in: 0).map { gaps.takeCrash(in: $0, .untested) }
        }
        gaps.noteStart(of: 0)
        let aimed = checkpoint.filter { step in
            gaps.gap(before: step, of: 2, in: 0).flatMap { gaps.takeCrash(in: $0, .ofRecovery) } != nil
        }
        #expect(aimed == checkpoint)
    }

    @Test("after each crash at a new step, a recovery gets another crash behind its removals")
    func removalInRecovery() {
        var gaps = StepGaps(tellsMembersApart: false)
        var thread: UInt32 = 0
        func aimed(_ steps: [StepGaps.Step], _ demand: StepGaps.Demand) -> [StepGaps.Step] {
            thread += 1
            return steps.filter { step in
                gaps.gap(before: step, of: thread, in: 0).flatMap { gaps.takeCrash(in: $0, demand) } != nil
            }
        }
        let recovery: [StepGaps.Step] = [.name("old"), .file("/snapshot")]
        #expect(aimed(recovery, .ofRecovery) == recovery)
        #expect(aimed(recovery, .ofRecovery).isEmpty)
        #expect(aimed([.message("peer")], .untested).count == 1)
        #expect(aimed(recovery, .ofRecovery) == [.file("/snapshot")])
    }

    @Test("the changes of two names differ from those of two others")
    func names() {
        let work: [StepGaps.Step] = [.name("segment"), .name("log"), .answer, .name("base"), .name("new"), .answer]
        #expect(crashes(demand: .betweenFiles) { _ in work } == [1, 4])
    }

    @Test("members count apart if they have roles", arguments: [false, true])
    func members(haveRoles: Bool) {
        var gaps = StepGaps(tellsMembersApart: haveRoles)
        let crashed = [0, 1].filter { member in
            gaps.gap(before: .message("peer"), of: UInt32(member), in: member).flatMap {
                gaps.takeCrash(in: $0, .untested)
            }
                != nil
        }
        #expect(crashed == (haveRoles ? [0, 1] : [0]))
    }
}

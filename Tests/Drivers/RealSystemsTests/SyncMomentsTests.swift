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

    @Test("a checkpoint gets a loss before each of its syncs, and after the next answers")
    func checkpoint() {
        let cycle = Self.logs + ["table", "folder"] + Self.logs
        var moments = SyncMoments()
        sync(Self.logs, &moments)
        #expect(moments.due == nil)
        sync(cycle, &moments)
        var places: [Int?] = []
        while moments.due != nil, places.count < 9 {
            moments.aimAtDueMoment()
            places.append(sync(cycle, &moments))
            moments.noteDeath(of: 0)
        }
        #expect(places.compactMap(\.self).sorted() == [9, 10, 11, 12])
    }

    @Test("work that is done only once costs one wait")
    func once() {
        var moments = SyncMoments()
        sync(Self.logs + ["table", "folder"] + Self.logs, &moments)
        moments.aimAtDueMoment()
        #expect(sync(Array(repeating: "log", count: 500), &moments) != nil)
        #expect(moments.due == nil)
    }

    @Test("a recovery has a moment each time that it drops data")
    func recovery() {
        var moments = SyncMoments()
        sync(Self.logs, &moments)
        moments.noteDeath(of: 0)
        sync(["table", "folder"] + Self.logs, &moments)
        #expect(moments.due == nil && !moments.isRecoveryDue)
        var cuts = [[moments.noteDrop(at: 0), moments.noteDrop(at: 0)]]
        while moments.isRecoveryDue, cuts.count < 9 {
            moments.aimAtRecovery()
            moments.noteDeath(of: 0)
            cuts.append([moments.noteDrop(at: 0), moments.noteDrop(at: 0)])
        }
        #expect(cuts == [[false, false], [true, false], [false, true]])
    }
}

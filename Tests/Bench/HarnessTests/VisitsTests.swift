import ProtocolKit
import Testing

@testable import LoadGeneration

@Suite("Visits to keys after faults")
struct VisitsTests {
    /// Each attempt takes a second.
    private func run(count: Int, cancellingAt limit: Int = .max, isServed: @escaping (Int, UInt64) -> Bool)
        -> (areServed: Bool?, attempts: [Int])
    {
        var alarms: [(due: UInt64, ring: (UInt64) -> Void)] = []
        var attempts: [Int] = []
        var now: UInt64 = 0
        var areServed: Bool?
        let patience = Visits.Patience(nanoseconds: .seconds(5), fewestAttempts: 3)
        let visits = Visits(count: count, patience, setAlarm: { alarms.append(($0, $1)) }) { place, _, _, then in
            attempts.append(place)
            alarms.append((now + .seconds(1), { then(isServed(place, $0), $0) }))
        }
        visits.run(at: 0) { areServed = $0 }
        while areServed == nil, let next = alarms.indices.min(by: { alarms[$0].due < alarms[$1].due }) {
            if attempts.count >= limit { visits.cancel() }
            let alarm = alarms.remove(at: next)
            now = alarm.due
            alarm.ring(now)
        }
        #expect(alarms.isEmpty)
        return (areServed, attempts)
    }

    @Test("each key is tried until it is served", arguments: [0, 1, 100])
    func served(count: Int) {
        let run = run(count: count) { _, now in now > .seconds(3) }
        #expect(run.areServed == true && Set(run.attempts) == Set(0..<count))
    }

    @Test("one stuck key among many fails them")
    func stuck() {
        #expect(run(count: 100) { place, _ in place != 77 }.areServed == false)
    }

    @Test("an interruption blames no key")
    func cancelled() {
        let run = run(count: 100, cancellingAt: 16) { _, _ in false }
        #expect(run.areServed == true && run.attempts.count == 16)
    }
}

import Records
import Testing

@testable import RealSystems

@Suite("What restarted nodes may do before their next crash")
struct ResumptionTests {
    @Test("six restarts in a row make one change each, and later ones more")
    func changes() {
        var resumption = Resumption()
        for _ in 0..<2 {
            resumption.noteCrash(at: .newStep)
            var allowed: [Int] = []
            for _ in 0..<9 {
                resumption.noteRestart()
                allowed.append(resumption.allowedChanges)
            }
            #expect(allowed == [1, 1, 1, 1, 1, 1, 2, 3, 4])
        }
    }

    @Test("the keys in doubt get requests twice after each crash at a tested step")
    func touches() {
        var resumption = Resumption()
        var counts: [Int] = []
        for target in [CrashTarget.newStep, .testedStep, .testedStep] {
            resumption.noteCrash(at: target)
            var count = 0
            while resumption.allowsTouch, count < 9 {
                resumption.noteTouch()
                count += 1
            }
            counts.append(count)
        }
        #expect(counts == [0, 2, 2])
    }

    @Test("one long wait follows the new steps, and all are long once work has come late", arguments: [false, true])
    func waits(isLate: Bool) {
        var resumption = Resumption()
        var seconds: [UInt64] = []
        for target in [CrashTarget.newStep, .newStep, .testedStep, .testedStep, .none] {
            resumption.noteCrash(at: target)
            seconds.append(resumption.furtherNanoseconds / .seconds(1))
            if isLate, resumption.furtherNanoseconds > 0 { resumption.isLate = true }
        }
        #expect(seconds == (isLate ? [0, 0, 8, 8, 8] : [0, 0, 8, 0, 0]))
    }

    @Test("the long wait outlasts that of the final reads, and no touch repeats it", arguments: [(3, 8), (15, 15)])
    func lateWork(waited: Int, further: Int) {
        var resumption = Resumption(lateWorkNanoseconds: .seconds(UInt64(waited)))
        resumption.noteCrash(at: .testedStep)
        #expect(resumption.furtherNanoseconds == .seconds(UInt64(further)))
        resumption.noteTouch()
        #expect(resumption.furtherNanoseconds == 0)
    }
}

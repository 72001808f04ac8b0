import Testing

@testable import Records

@Suite("The absences of a server")
struct AbsenceLogTests {
    /// Each look begins at the next whole second, and takes some milliseconds.
    private func absences(_ looks: [(Presence, UInt64)]) -> [ServerAbsence] {
        var log = AbsenceLog(of: "a")
        for (second, (presence, milliseconds)) in looks.enumerated() {
            let asked = UInt64.seconds(UInt64(second))
            log.note(presence, asked: asked, answered: asked + .milliseconds(milliseconds))
        }
        return log.absences
    }

    @Test("an absence lasts from a fall to the next rise")
    func fall() {
        let seen = absences([(.serving, 0), (.closed, 0), (.closed, 0), (.refusing, 0), (.serving, 0), (.refusing, 0)])
        let closure = ServerAbsence(of: "a", .closed, in: .seconds(1)..<(.seconds(3)))
        #expect(seen == [closure, ServerAbsence(of: "a", .refusing, in: .seconds(5)..<UInt64.max)])
    }

    @Test("a late answer is a silence, unless the server is always that slow")
    func late() {
        let silence = ServerAbsence(of: "a", .silent, in: .seconds(1)..<(.milliseconds(1_800)))
        #expect(absences([(.serving, 0), (.serving, 800)]) == [silence])
        #expect(absences([(.serving, 700), (.serving, 800)]).isEmpty)
    }

    @Test("an unlisted server that can't be reached from here isn't absent")
    func unreachable() {
        var log = AbsenceLog(of: "a", hasAnswered: false)
        log.note(.silent, asked: 0, answered: .seconds(3))
        #expect(log.absences.isEmpty)
    }

    @Test("a server that never serves a look isn't absent")
    func follower() {
        #expect(absences([(.refusing, 0), (.refusing, 0)]).isEmpty)
    }
}

import Testing

@testable import RealSystems

@Suite("The limits of a load on a running PostgreSQL")
struct PostgreSQLLimitTests {
    @Test(
        "a load leaves a tenth of a limit to other clients",
        arguments: [(100, 20, 70), (97, 0, 87), (5, 1, 3), (0, 0, 0), (10, 30, 0), (-1, 30, Int.max), (.max, .max, 0)])
    func quota(limit: Int, used: Int, room: Int) {
        let quota = PostgreSQLQuota(name: "max_connections", limit: limit, used: used)
        #expect(quota.room == room)
        #expect((quota.objection(toUsers: 3, extra: 0) == nil) == (room >= 3))
        #expect((quota.objection(toUsers: 3, extra: 1) == nil) == (room >= 4))
    }

    @Test(
        "a load stops for a large table, for log that is held back, and halfway to the loss of a slot",
        arguments: [
            (["100", "100", "-1", "100"], nil), (["101", "0", "-1", "0"], "table has grown"),
            (["0", "101", "-1", "0"], "slot holds back"), (["0", "0", "-1", "101"], "archiver fails"),
            (["0", "40", "80", "0"], nil), (["0", "41", "80", "0"], "max_slot_wal_keep_size"),
        ] as [([String], String?)])
    func growth(answers: [String], reason: String?) throws {
        let objection = try #require(PostgreSQLGrowth(answers)).objection(limitBytes: 100)
        #expect(reason.map { objection?.contains($0) == true } ?? (objection == nil), "\(objection ?? "none")")
    }

    @Test("a pooler is known by a process ID that differs from the login's")
    func greeting() {
        #expect(PostgreSQLGreeting(["41", "off", "1.5", "0"], announced: 41)?.isPooled == false)
        #expect(PostgreSQLGreeting(["41", "off", "1.5", "0"], announced: -9)?.isPooled == true)
        #expect(PostgreSQLGreeting(["41", "off"], announced: 41) == nil)
    }

    @Test("arguments replace the parameters of a statement, and nothing in its table's name")
    func statement() {
        let statement = PostgreSQLStatement("move", [.int, .bigint]) {
            "UPDATE \"$1\" SET b = \($0[1]) WHERE a = \($0[0])"
        }
        #expect(statement.call([3, -4], isPrepared: true) == "EXECUTE move(3, -4);")
        #expect(statement.call([3, -4], isPrepared: false) == "UPDATE \"$1\" SET b = (-4)::bigint WHERE a = (3)::int;")
    }
}

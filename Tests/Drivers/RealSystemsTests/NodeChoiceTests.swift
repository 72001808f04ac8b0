import Testing

@testable import RealSystems

@Suite("The node of a client's next write")
struct NodeChoiceTests {
    @Test("writes return to their node when its fault has ended, unless it has a deputy", arguments: [false, true])
    func returns(hasDeputy: Bool) throws {
        let nodes = try Control(names: ["none"]) { false }.ask(0) { (seat, call: Call<[Int?]>) in
            let recovery = Guarded<UInt64>(0)
            let choice = NodeChoice(seat, home: 0, of: 3, returnsHome: true, recoveryTime: { recovery.value })
            if hasDeputy { choice.write(to: 1) } else { choice.leave(0, forRead: false, wasSilent: true) }
            let away = choice.node(forRead: false)
            recovery.set(1)
            call.answer([away, choice.node(forRead: false)])
        }
        #expect(nodes == [1, hasDeputy ? 1 : 0])
    }

    @Test("reads return to a silent node once it breaks a connection", arguments: [false, true])
    func endOfSilence(isStillSilent: Bool) throws {
        let node = try Control(names: ["none"]) { false }.ask(0) { (seat, call: Call<Int?>) in
            let choice = NodeChoice(seat, home: 0, of: 3, returnsHome: true)
            choice.leave(0, forRead: true, wasSilent: true)
            choice.leave(0, forRead: false, wasSilent: isStillSilent)
            call.answer(choice.node(forRead: true))
        }
        #expect(node == (isStillSilent ? 1 : 0))
    }

    @Test("after a command, they return once that node answers a read again", arguments: [0, 1])
    func afterCommand(answering: Int) throws {
        let node = try Control(names: ["none"]) { false }.ask(0) { (seat, call: Call<Int?>) in
            let choice = NodeChoice(seat, home: 0, of: 3, returnsHome: true, infersRecovery: true)
            for isRead in [true, false] { choice.leave(0, forRead: isRead, wasSilent: false) }
            choice.noteReply(of: answering, toRead: true)
            call.answer(choice.node(forRead: false))
        }
        #expect(node == answering)
    }
}

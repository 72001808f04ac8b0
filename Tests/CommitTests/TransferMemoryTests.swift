import ByteCoding
import Testing

@testable import Commit

@Suite("A participant's memory of transfers")
struct TransferMemoryTests {
    private static func id(_ user: UInt64, _ count: UInt64) -> UInt64 { user << 32 | count }

    @Test("committing or cancelling a transfer spends its id, but not the neighbouring ids")
    func window() {
        var memory = TransferMemory()
        memory.note(Self.id(1, 10), committed: true)
        memory.note(Self.id(1, 12), committed: false)
        #expect(memory.standing(of: Self.id(1, 10)) == .committed)
        #expect(memory.standing(of: Self.id(1, 12)) == .givenUp)
        for count in [UInt64(9), 11, 13] { #expect(memory.objection(to: Self.id(1, count)) == nil) }
        memory.note(Self.id(1, 9), committed: true)
        #expect(memory.standing(of: Self.id(1, 9)) == .committed, "one that came late")
        memory.note(Self.id(1, 73), committed: true)
        #expect(memory.standing(of: Self.id(1, 10)) == .committed, "the last one in the window")
        #expect(memory.standing(of: Self.id(1, 9)) == .forgotten)
        #expect(
            memory.objection(to: Self.id(1, 9)) == .forgotten, "a transfer that may have happened doesn't happen again")
        memory.note(Self.id(1, 1_000), committed: true)
        #expect(memory.standing(of: Self.id(1, 73)) == .forgotten)
        #expect(memory.standing(of: Self.id(2, 9)) == .unused, "another user's")
    }

    @Test("the id 0 is never spent")
    func anonymous() {
        var memory = TransferMemory()
        memory.note(0, committed: true)
        #expect(memory.objection(to: 0) == nil)
    }

    @Test("the number of remembered users is bounded, and a checkpoint preserves them")
    func bound() throws {
        var memory = TransferMemory(limit: 3)
        for user in UInt64(1)...4 { memory.note(Self.id(user, 1), committed: true) }
        #expect(memory.standing(of: Self.id(1, 1)) == .forgotten)
        #expect(memory.objection(to: Self.id(5, 1)) == nil, "new users are let in")
        var writer = ByteWriter()
        memory.write(into: &writer)
        var restored = TransferMemory(limit: 3)
        try writer.bytes().withUnsafeBytes { region in
            var reader = ByteReader(region)
            try restored.restore(from: &reader)
            try reader.expectEnd()
        }
        for user in UInt64(2)...4 { #expect(restored.standing(of: Self.id(user, 1)) == .committed) }
        #expect(restored.standing(of: Self.id(1, 1)) == .forgotten)
        restored.note(Self.id(1, 2), committed: true)
        #expect(
            restored.standing(of: Self.id(1, 1)) == .forgotten, "a returning user's old transfer may have committed")
        #expect(restored.standing(of: Self.id(1, 2)) == .committed)
    }
}

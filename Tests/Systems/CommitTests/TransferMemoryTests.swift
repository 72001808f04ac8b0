import ByteCoding
import Testing
import Workload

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

    private static func restored(from data: Bytes, limit: Int) throws -> TransferMemory {
        var memory = TransferMemory(limit: limit)
        try data.withUnsafeBytes { region in
            var reader = ByteReader(region)
            try memory.restore(from: &reader)
            try reader.expectEnd()
        }
        return memory
    }

    @Test("after 65,600 other users, a user's transfers are refused as forgotten, and its next one is taken")
    func evicted() {
        var memory = TransferMemory()
        for count in UInt64(1)...5 { memory.note(Self.id(1, count), committed: true) }
        for user in UInt64(2)...65_601 { memory.note(Self.id(user, 1), committed: true) }
        for count in UInt64(1)...5 { #expect(memory.objection(to: Self.id(1, count)) == .forgotten) }
        #expect(memory.objection(to: Self.id(1, 6)) == nil && memory.objection(to: Self.id(70_000, 1)) == nil)
        // A transfer that was in doubt at the eviction commits, and brings the user back.
        memory.note(Self.id(1, 2), committed: true)
        #expect(memory.standing(of: Self.id(1, 2)) == .committed)
        #expect(memory.standing(of: Self.id(1, 5)) == .forgotten)
    }

    @Test("a committed transfer is committed or forgotten, whatever was evicted", arguments: UInt64(1)...10)
    func neverUnused(seed: UInt64) throws {
        var random = SeededGenerator(seed: seed)
        var memory = TransferMemory(limit: 4)
        var committed: [UInt64] = []
        for step in 0..<200 {
            let id = Self.id(1 + random.below(UInt64(40)), 1 + random.below(UInt64(step + 1)))
            guard memory.objection(to: id) == nil else { continue }
            let commits = random.chance(0.8)
            memory.note(id, committed: commits)
            if commits { committed.append(id) }
            var writer = ByteWriter()
            memory.write(into: &writer)
            memory = try Self.restored(from: writer.bytes(), limit: 4)
            try #require(committed.allSatisfy { [.committed, .forgotten].contains(memory.standing(of: $0)) })
        }
        #expect(committed.count > 10)
    }

    @Test(
        "a checkpoint that doesn't list its evicted users is read, any other user's outcomes are unknown, and newcomers are served"
    )
    func unlisted() throws {
        for hasEvicted in [false, true] {
            var writer = ByteWriter()
            writer.write(hasEvicted, UInt32(0), UInt32(1))
            writer.write(UInt32(7), UInt32(3), UInt64(1), UInt64(0))
            var memory = try Self.restored(from: writer.bytes(), limit: 4)
            #expect(memory.standing(of: Self.id(7, 3)) == .committed && memory.objection(to: Self.id(7, 4)) == nil)
            #expect(memory.standing(of: Self.id(8, 5)) == (hasEvicted ? .forgotten : .unused))
            #expect(memory.objection(to: Self.id(8, 5)) == nil)
            memory.note(Self.id(8, 5), committed: true)
            var again = ByteWriter()
            memory.write(into: &again)
            memory = try Self.restored(from: again.bytes(), limit: 4)
            #expect(memory.standing(of: Self.id(8, 5)) == .committed && memory.objection(to: Self.id(8, 6)) == nil)
            #expect(memory.standing(of: Self.id(8, 4)) == (hasEvicted ? .forgotten : .unused))
            #expect(memory.standing(of: Self.id(9, 1)) == (hasEvicted ? .forgotten : .unused))
        }
    }
}

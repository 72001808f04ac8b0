@testable import KeyValue
import ByteCoding
import Testing
import Workload

@testable import ProtocolKit

@Suite("Key-value table")
struct KeyValueTableTests {
    private func find(_ table: KeyTable<DigestedValue>, _ key: Bytes) -> Int? {
        key.withUnsafeBytes { table.find($0, hash: stableHash($0)) }
    }

    /// Random insertions, replacements, appends and removals on few enough keys that they collide often.
    private func run(seed: UInt64, keys: Int, steps: Int, check: Bool) -> KeyTable<DigestedValue> {
        var generator = SeededGenerator(seed: seed)
        var table = KeyTable<DigestedValue>()
        var model: [Bytes: [UInt8]] = [:]
        for step in 0..<steps {
            let key = Bytes("key-\(generator.below(keys))")
            let value = (0..<generator.below(12)).map { _ in UInt8(generator.below(256)) }
            // Phases of growth and of decay, so that the table shrinks through long runs of taken slots.
            let removes = generator.chance(step / 500 % 2 == 0 ? 0.2 : 0.7)
            switch (find(table, key), removes) {
            case (let position?, true):
                table.remove(at: position)
                model[key] = nil
            case (let position?, false):
                if generator.chance(0.5) {
                    value.withUnsafeBytes { table[position].replace(with: $0) }
                    model[key] = value
                } else {
                    table[position].value += value
                    model[key]? += value
                }
            case (nil, true): #expect(model[key] == nil)
            case (nil, false):
                table.insert(key, hash: key.withUnsafeBytes(stableHash), DigestedValue(value: value))
                model[key] = value
            }
            if check, step % 100 == 0 || step == steps - 1 { compare(table, model, keys: keys) }
        }
        return table
    }

    private func compare(_ table: KeyTable<DigestedValue>, _ model: [Bytes: [UInt8]], keys: Int) {
        #expect(table.items.count == model.count)
        for number in 0..<keys {
            let key = Bytes("key-\(number)")
            #expect(find(table, key).map { table[$0].value } == model[key])
        }
    }

    @Test("the table agrees with a dictionary", arguments: UInt64(1)...6)
    func model(seed: UInt64) {
        _ = run(seed: seed, keys: 20 * Int(seed), steps: 3_000, check: true)
    }

    @Test("the order of items is deterministic")
    func order() {
        let one = run(seed: 5, keys: 200, steps: 2_000, check: false)
        let other = run(seed: 5, keys: 200, steps: 2_000, check: false)
        #expect(!one.items.isEmpty)
        #expect(one.items.map(\.key) == other.items.map(\.key))
    }

    @Test("items are in insertion order, and the last one replaces a removed one")
    func places() {
        var table = KeyTable<DigestedValue>()
        for key: Bytes in ["a", "b", "c", "d"] {
            table.insert(key, hash: key.withUnsafeBytes(stableHash), DigestedValue(value: []))
        }
        table.remove(at: 1)
        #expect(table.items.map(\.key) == ["a", "d", "c"])
        table.remove(at: 2)
        #expect(table.items.map(\.key) == ["a", "d"])
        #expect(find(table, "d") == 1)
        #expect(find(table, "b") == nil)
    }

    @Test("colliding keys stay distinct, even when probing wraps around")
    func collisions() {
        var table = KeyTable<DigestedValue>()
        let keys = (0..<40).map { Bytes("k\($0)") }
        for key in keys { table.insert(key, hash: .max, DigestedValue(value: [])) }
        for removed in stride(from: 0, to: 40, by: 3) {
            let position = keys[removed].withUnsafeBytes { table.find($0, hash: .max) }
            table.remove(at: position!)
        }
        for (number, key) in keys.enumerated() {
            let position = key.withUnsafeBytes { table.find($0, hash: .max) }
            #expect(position.map { table.items[$0].key } == (number % 3 == 0 ? nil : key))
        }
    }

    @Test(
        "hashes are the same in every process",
        arguments: [
            ("", 0x3B36_D437_572E_33D0), ("a", 0xA717_1FF8_76B4_CF29), ("key", 0x7581_A2B6_D873_9B8D),
            ("12345678", 0x36A7_2F4C_2D80_FE34), ("a longer key of many words", 0x0E45_8352_108C_BEEE),
        ] as [(String, UInt64)])
    func hashes(text: String, hash: UInt64) {
        #expect(Bytes(text).withUnsafeBytes { stableHash($0) } == hash)
    }

    @Test("every byte of a long value changes its hash", arguments: [64, 109])
    func longValues(length: Int) {
        let values = (0...length).map { changed in (0..<length).map { UInt8($0 == changed ? 1 : 0) } }
        #expect(Set(values.map { $0.withUnsafeBytes { stableHash($0) } }).count == values.count)
    }
}

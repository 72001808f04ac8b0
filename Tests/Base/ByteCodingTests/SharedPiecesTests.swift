import Testing

@testable import ByteCoding

@Suite("Long byte strings in a buffer")
struct SharedPiecesTests {
    private func piece(_ byte: UInt8, _ count: Int) -> Bytes { Bytes([UInt8](repeating: byte, count: count)) }

    @Test("long byte strings are referenced and short ones copied")
    func memory() {
        var writer = ByteWriter(capacity: 1024)
        writer.shareLongPieces()
        let long = piece(1, SharedPieces.minimumBytes)
        for _ in 0..<100 { writer.write(raw: long) }
        #expect(writer.capacityBytes == 1024)
        #expect(writer.totalCount == 100 * long.count)
        writer.write(raw: piece(1, SharedPieces.minimumBytes - 1))
        #expect(writer.count == SharedPieces.minimumBytes - 1)
    }

    @Test("shared pieces stay in order with other bytes under partial writes", arguments: UInt64(1)...20)
    func order(seed: UInt64) {
        var state = seed
        func draw(_ bound: Int) -> Int {
            state = state &* 6_364_136_223_846_793_005 &+ 1_442_695_040_888_963_407
            return Int(state >> 33) % bound
        }
        var writer = ByteWriter(capacity: 64)
        writer.shareLongPieces()
        var expected: [UInt8] = []
        var taken: [UInt8] = []
        func take(_ writer: inout ByteWriter) {
            let waiting = writer.totalCount
            let used = writer.take { region, hasMore in
                #expect(hasMore == (region.count < waiting))
                let count = min(region.count, 1 + draw(100_000))
                taken += region[..<count]
                return count
            }
            #expect(writer.totalCount == waiting - used)
        }
        for step in 0..<200 {
            let byte = UInt8(truncatingIfNeeded: step)
            switch draw(4) {
            case 0:
                let long = piece(byte, SharedPieces.minimumBytes + draw(1_000))
                writer.write(raw: long)
                expected += long.array
            case 1: if writer.totalCount > 0 { take(&writer) }
            default:
                let short = piece(byte, 1 + draw(300))
                writer.write(raw: short)
                expected += short.array
            }
        }
        while writer.totalCount > 0 { take(&writer) }
        #expect(taken == expected)
    }
}

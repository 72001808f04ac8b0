import ProtocolKit
import Testing

@testable import LoadGeneration

@Suite("Single writes before a loss of power")
struct WriteRowTests {
    @Test(
        "a row of single writes goes on while a kind has had too few",
        arguments: [(500, 5, true), (500, 6, false), (499, 29, true), (499, 30, false)])
    func rowOfWrites(rarest: Int, seconds: Int, goesOn: Bool) {
        var row = WriteRow.long(after: .seconds(12))
        for kind in [Int](repeating: 0, count: 2_000) + [Int](repeating: 1, count: rarest) {
            row.noteWrite(ofKind: kind)
        }
        let isAdmitted = row.admitsWrite(at: .seconds(UInt64(seconds)))
        #expect(isAdmitted == goesOn)
    }
}

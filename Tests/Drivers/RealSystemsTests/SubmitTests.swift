import Testing

@testable import RealSystems

@Suite("Requests of io_submit")
struct SubmitTests {
    @Test(
        "only a sync, RWF_DSYNC and RWF_SYNC make data durable",
        arguments: [
            (0, 0, true), (1, 0, true), (8, 8, true), (2, 0, false), (3, 0, false), (1, 2, false), (8, 4, false),
        ]
            as [(UInt8, UInt8, Bool)])
    func plain(opcode: UInt8, flags: UInt8, isPlain: Bool) {
        let request = [UInt8](repeating: 0xFF, count: 12) + [flags, 0, 0, 0, opcode, 0]
        #expect(HeldCall.isPlain(request: request) == isPlain)
    }
}

import ByteCoding
import ProtocolKit
import Testing
import Workload

@testable import Locks

@Suite("Messages of locks")
struct MemberMessageTests {
    private func check<Content: WireCodable & Sendable>(_ contents: [Content]) throws {
        let messages =
            [MemberMessage<Content>.joining(own: 3, other: .max)]
            + contents.map { .about(ShortName("lock:", 7), time: 1 << 56, $0) }
        for message in messages {
            let bytes = message.encoded()
            let read = try MemberMessage<Content>(decoding: bytes)
            #expect("\(read)" == "\(message)")
            for count in 0..<bytes.count {
                #expect(throws: WireError.self) { try MemberMessage<Content>(decoding: bytes[0..<count]) }
            }
        }
    }

    @Test("messages round-trip, and truncated ones are rejected")
    func roundTrip() throws {
        try check([Lamport.Message.request, .acknowledgement, .release])
        try check([RicartAgrawala.Message.request, .reply])
        try check([Maekawa.Message.request, .locked, .failed, .inquire, .relinquish, .release])
        try check([Raymond.Message.request, .privilege])
        try check([TokenRing.Message.request(63), .token(NodeSet(5))])
        try check([
            SuzukiKasami.Message.request(9), .token(SuzukiKasami.Token(served: [1, 2, 3], waiting: [2, 0])),
        ])
    }

    @Test("invalid messages are rejected")
    func malformed() {
        let token = SuzukiKasami.Message.token(SuzukiKasami.Token(served: [1], waiting: [1]))
        #expect(throws: WireError.self) { try SuzukiKasami.Message(decoding: token.encoded()) }
        #expect(throws: WireError.self) { try TokenRing.Message(decoding: TokenRing.Message.request(64).encoded()) }
        let late = MemberMessage.about(ShortName("a", 1), time: 1 << 57, Raymond.Message.request)
        #expect(throws: WireError.self) { try MemberMessage<Raymond.Message>(decoding: late.encoded()) }
        #expect(throws: WireError.self) { try ShortName(decoding: Bytes([UInt8(0)])) }
        #expect(throws: WireError.self) { try ShortName(decoding: Bytes([UInt8](repeating: 24, count: 25))) }
    }

    @Test("decoding random bytes never traps", arguments: 0..<20 as Range<UInt64>)
    func random(seed: UInt64) {
        var random = SeededGenerator(seed: seed)
        for _ in 0..<500 {
            let bytes = Bytes(
                (0..<random.below(40)).map { _ in UInt8(random.chance(0.5) ? random.below(4) : random.below(256)) })
            _ = try? MemberMessage<SuzukiKasami.Message>(decoding: bytes)
            _ = try? MemberMessage<TokenRing.Message>(decoding: bytes)
            _ = try? MemberMessage<Maekawa.Message>(decoding: bytes)
        }
    }
}

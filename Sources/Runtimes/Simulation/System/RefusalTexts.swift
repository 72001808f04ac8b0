import ByteCoding
import ProtocolKit
import RESP

/// The wire form of refusals. Under faults nearly half of all answers are the same few, so each of those is written and
/// read only once.
@usableFromInline
struct RefusalTexts: ~Copyable {
    /// For `noLeader`, and then for the redirects to the first nodes; empty until one is sent.
    private var texts = OwnedArray([Bytes](repeating: Bytes(), count: 8))
    /// What a client has read from each text.
    private var readings = OwnedArray([Refusal?](repeating: nil, count: 8))

    @usableFromInline
    mutating func text(of refusal: Refusal) -> Bytes {
        let place =
            switch refusal {
            case .noLeader: 0
            case .redirect(let node): Int(node.rawValue) + 1
            case .overloaded, .sessionExpired, .rejected: Int.max
            }
        if place < texts.count, !texts[place].isEmpty { return texts[place] }
        var writer = ByteWriter(capacity: 64)
        refusal.encode(into: &writer) { node in "127.0.0.1:\(7_000 + node.rawValue)" }
        let text = writer.bytes()
        if place < texts.count, case .error(let line)? = try? RESPValue.parse(writer.readable)?.value {
            (texts[place], readings[place]) = (text, Refusal(errorLine: line))
        }
        return text
    }

    /// The refusal in an answer; nil if it is none of those that are kept.
    @usableFromInline
    func refusal(in answer: UnsafeRawBufferPointer) -> Refusal? {
        guard answer.first == UInt8(ascii: "-") else { return nil }
        for place in texts.indices where texts[place].count == answer.count {
            if texts[place].equals(answer) { return readings[place] }
        }
        return nil
    }
}

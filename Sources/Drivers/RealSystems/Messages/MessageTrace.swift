import ByteCoding
import KeyValue
import ProtocolKit
import Verification

/// The latest messages of a network in bounded memory, for the diagram of a violation.
struct MessageTrace {
    private struct Entry {
        let sent: UInt64
        let arrived: UInt64
        let from: Actor
        let to: Actor
        let isLost: Bool
        /// The place of the type and the start of the body among the chunk's bytes.
        let offset: Int32
        let typeBytes: UInt8
        let bodyBytes: UInt8
    }

    private final class Chunk {
        var entries: [Entry] = []
        var text = ByteWriter(capacity: 1 << 20)
    }

    /// A chunk takes up to 3 MiB.
    private static let (mostChunks, entriesInChunk) = (64, 16_384)
    /// The most messages in a diagram.
    private static let mostShown = 120

    private var chunks: [Chunk] = []
    private var faults: [TraceEvent] = []

    mutating func add(_ message: Message, from: Actor, to: Actor, sent: UInt64, arrived: UInt64, isLost: Bool) {
        if chunks.last.map({ $0.entries.count == Self.entriesInChunk || $0.text.freeBytes < 256 }) ?? true {
            let chunk = chunks.count == Self.mostChunks ? chunks.removeFirst() : Chunk()
            chunk.entries.removeAll(keepingCapacity: true)
            chunk.text.removeAll()
            chunks.append(chunk)
        }
        let chunk = chunks[chunks.count - 1]
        let type = UnsafeRawBufferPointer(
            rebasing: (message.type?.inner ?? message.body.raw).prefix(message.type == nil ? 0 : 32))
        let body = UnsafeRawBufferPointer(rebasing: message.body.raw.prefix(200))
        chunk.entries.append(
            Entry(
                sent: sent, arrived: arrived, from: from, to: to, isLost: isLost, offset: Int32(chunk.text.count),
                typeBytes: UInt8(type.count), bodyBytes: UInt8(body.count)))
        chunk.text.write(raw: type)
        chunk.text.write(raw: body)
    }

    mutating func add(fault: TraceEvent) { if faults.count < 10_000 { faults.append(fault) } }

    /// The messages during a violation's operations; nil if they are no longer in memory.
    ///
    /// Times and the numbers of clients are those of the counter-example.
    func events(around violation: Counterexample, values: LoadValues) -> [TraceEvent]? {
        let operations = violation.events.reversed().sorted { $0.isOffender != nil && $1.isOffender == nil }.prefix(6)
        var shown: [Place: TraceEvent] = [:]
        for operation in operations {
            let all = messages(of: operation, values)
            let half = Self.mostShown / operations.count / 2
            shown.merge(all.prefix(half) + all.suffix(operation.endNanoseconds == nil ? 0 : half)) { $1 }
        }
        guard let end = shown.values.map(\.nanoseconds).max() else { return nil }
        var events = shown.sorted { ($0.key.chunk, $0.key.entry) < ($1.key.chunk, $1.key.entry) }.map(\.value)
        events += faults.filter { $0.nanoseconds <= end }.suffix(20)
        events.append(TraceEvent(at: end, .violation, violation.summary))
        let origin = min(violation.windowStartNanoseconds ?? .max, violation.events.first?.startNanoseconds ?? 0)
        return events.sorted { $0.nanoseconds < $1.nanoseconds }.map { event in
            var moved = event
            moved.nanoseconds -= min(origin, event.nanoseconds)
            moved.sentNanoseconds = event.sentNanoseconds.map { $0 - min(origin, $0) }
            return moved
        }
    }

    private struct Place: Hashable {
        let chunk: Int
        let entry: Int
    }

    /// The messages of an operation's client, and those of its node, while the operation ran.
    private func messages(of operation: Counterexample.Event, _ values: LoadValues) -> [(Place, TraceEvent)] {
        let span = operation.startNanoseconds...max(operation.startNanoseconds, operation.endNanoseconds ?? .max)
        let places = chunks.enumerated().lazy.flatMap { number, chunk in
            chunk.entries.indices.lazy.filter { span.contains(chunk.entries[$0].sent) }.map {
                Place(chunk: number, entry: $0)
            }
        }
        let all = Array(places.prefix(20_000)).map {
            ($0, event(chunks[$0.chunk].entries[$0.entry], in: chunks[$0.chunk]))
        }
        guard let request = Self.request(of: operation, among: all.map(\.1), values) else { return all }
        let name = operation.actor.firstMatch(of: /\bc\d+/).map { String($0.output) } ?? request.sender
        return all.compactMap { place, event in
            var own = event
            if own.actor == request.sender {
                own.actor = name
            } else if own.sender == request.sender {
                own.sender = name
            } else {
                let ends = [own.actor, own.sender]
                guard ends.contains(request.actor), !ends.contains(where: { $0?.hasPrefix("c") == true }) else {
                    return nil
                }
            }
            return (place, own)
        }
    }

    /// A history numbers its users by itself, so an operation's request is found by its kind, key and values.
    private static func request(of operation: Counterexample.Event, among events: [TraceEvent], _ values: LoadValues)
        -> TraceEvent?
    {
        let requests = events.filter { $0.sender?.hasPrefix("c") == true }
        guard let parts = operation.label.prefixMatch(of: /(\w+) k(\d+)/) else { return requests.first }
        let type = ["get": "read", "put": "write"][String(parts.1)] ?? String(parts.1)
        let numbers = operation.label.matches(of: /#(\d+)/).compactMap { UInt64($0.1) }.map {
            "\(values.number(ofIdentity: $0))"
        }
        let fitting = requests.filter { ($0.text + ",").hasPrefix("\(type) key \(parts.2),") }
        return fitting.first { request in
            let answer = events.first { $0.actor == request.sender && $0.nanoseconds >= request.nanoseconds }
            let words = "\(request.text) \(answer?.text ?? "")".split { !$0.isNumber }.map(String.init)
            return numbers.allSatisfy(words.contains) && (answer != nil || operation.endNanoseconds == nil)
        } ?? fitting.first
    }

    private func event(_ entry: Entry, in chunk: Chunk) -> TraceEvent {
        let bytes = chunk.text.readable.dropFirst(Int(entry.offset))
        let type = String(decoding: bytes.prefix(Int(entry.typeBytes)), as: UTF8.self)
        let body = String(decoding: bytes.dropFirst(Int(entry.typeBytes)).prefix(Int(entry.bodyBytes)), as: UTF8.self)
        let isWhole = entry.bodyBytes < 200
        let fields = body.dropFirst().dropLast(isWhole ? 1 : 0)
            .replacing(/"(type|msg_id|in_reply_to)"\s*:\s*("[^"]*"|\w+)\s*,?/, with: "")
            .replacing(/"\s*:\s*/, with: " ").replacing("\"", with: "").replacing(/,\s*/, with: ", ")
            .replacing(/^[\s,]+|[\s,]+$/, with: "")
        let kind: TraceEvent.Kind =
            switch (entry.from, entry.to) {
            case _ where entry.isLost: .lost
            case (.client, _): .request
            case (_, .client): .answer
            default: .message
            }
        return TraceEvent(
            at: entry.arrived, kind, actor: entry.to.name, sender: entry.from.name, sent: entry.sent,
            "\(type.isEmpty ? "message" : type) \(fields)\(isWhole ? "" : "…")")
    }
}

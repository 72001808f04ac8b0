import ByteCoding
import ProtocolKit
import Verification

/// The appends, syncs and reads of files. A file only grows, and no name of a file with bytes is used twice. So:
/// - a read returns a whole transfer that was appended to its file, or nothing beyond the file's length;
/// - all reads of a position, and the append that was synced there, agree;
/// - no answer shows a file shorter than one that had ended before it began, unless the file was being deleted.
struct ContentHistory: Sendable {
    private struct Position: Hashable {
        var file: LoadFile
        var index: Int
    }

    /// An answer that says which transfer is at a position.
    private struct Claim {
        var position: Position
        var transfer: UInt64
        var span: Span
        var isRead: Bool

        func event(isOffender: Bool) -> Counterexample.Event {
            span.event(
                "\(isRead ? "read" : "sync") \(transfer.label) at transfer \(position.index)", isOffender: isOffender)
        }
    }

    /// An answer that says how many bytes a file has; -1 if it isn't there.
    private struct Length {
        var bytes: Int
        var span: Span
        var verb: StaticString
    }

    private let transferBytes: Int
    private var appended: [UInt64: (file: LoadFile, sent: UInt64)] = [:]
    /// The answered appends of each lease since its last sync.
    private var unsynced: [UInt64: [(transfer: UInt64, end: Int, received: UInt64)]] = [:]
    private var claims = RunList<Claim>()
    private var lengths: [LoadFile: [Length]] = [:]
    /// When each file with bytes was first asked to be deleted.
    private var deletions: [LoadFile: UInt64] = [:]
    /// The positions whose last read got no answer.
    private var unread: Set<Position> = []
    private var wrong: Counterexample?

    init(transferBytes: Int) { self.transferBytes = transferBytes }

    var isEmpty: Bool { lengths.isEmpty && wrong == nil }

    /// - Parameter answer: nil if the outcome is unknown.
    mutating func record(_ action: FileOperation.Action, _ answer: FileResponse.Answer?, _ span: Span) {
        switch (action, answer) {
        case (.append(let handle, let transfer), _):
            appended[transfer.number] = (handle.file, min(span.sent, appended[transfer.number]?.sent ?? .max))
            if case .length(let end) = answer {
                unsynced[handle.lease, default: []].append((transfer.number, end, span.received))
            }
        case (.sync(let handle), .length(let length)), (.close(let handle), .length(let length)):
            recordSync(of: handle, length: length, span)
        case (.open(let file, _), .opened(_, let length)): note(length, of: file, "open", span)
        case (.open(let file, _), .missing): note(-1, of: file, "open", span)
        case (.read(let file, let index, _), .missing):
            unread.remove(Position(file: file, index: index))
            note(-1, of: file, "read", span)
        case (.read(let file, let index, _), .data(let data, let length)):
            recordRead(of: data, at: Position(file: file, index: index), length: length, span)
        case (.stat(let file), .done(let status)): note(status, of: file, "stat", span)
        case (.delete(let file), _):
            if lengths[file] != nil { deletions[file] = min(span.sent, deletions[file] ?? .max) }
            if case .done(let status) = answer { note(status, of: file, "delete", span) }
        default: break
        }
    }

    mutating func recordFailure(of action: FileOperation.Action) {
        if case .read(let file, let index, _) = action { unread.insert(Position(file: file, index: index)) }
    }

    private mutating func note(_ length: Int, of file: LoadFile, _ verb: StaticString, _ span: Span) {
        lengths[file, default: []].append(Length(bytes: length, span: span, verb: verb))
        if length > 0, length % transferBytes != 0 {
            fail("\(file) ends within an append", span, "\(verb) → \(length) bytes")
        }
    }

    private mutating func note(_ status: FileStatus, of file: LoadFile, _ verb: StaticString, _ span: Span) {
        if case .log = file { return note(status.length, of: file, verb, span) }
        guard lengths[file] == nil else { return note(status.length, of: file, verb, span) }
        if status.length != 0 {
            fail("\(file) has bytes, but was never opened", span, "\(verb) → \(status.length) bytes")
        }
    }

    private mutating func fail(_ summary: String, _ span: Span, _ label: String) {
        wrong = wrong ?? Counterexample(summary: summary, events: [span.event(label, isOffender: true)])
    }

    private mutating func recordSync(of handle: FileHandle, length: Int, _ span: Span) {
        note(length, of: handle.file, "sync", span)
        for append in unsynced.removeValue(forKey: handle.lease) ?? [] where append.received <= span.sent {
            if append.end > length {
                fail("a sync of \(handle.file) left out an append", span, "sync → \(length) bytes")
            }
            let position = Position(file: handle.file, index: append.end / transferBytes - 1)
            claims.append(Claim(position: position, transfer: append.transfer, span: span, isRead: false))
        }
    }

    private mutating func recordRead(of data: Bytes, at position: Position, length: Int, _ span: Span) {
        unread.remove(position)
        note(length, of: position.file, "read", span)
        let isWithin = position.index < length / transferBytes
        if !isWithin, data.isEmpty { return }
        guard isWithin, data.count == transferBytes, let transfer = Transfer(data) else {
            return fail(
                "a read of \(position.file) returned other bytes than were appended", span,
                "read at transfer \(position.index) → \(data.count) bytes, of a file of \(length)")
        }
        claims.append(Claim(position: position, transfer: transfer.number, span: span, isRead: true))
    }

    func judged() -> JudgedProperty {
        var known: [Position: (claim: Claim, isRead: Bool, isSynced: Bool)] = [:]
        var found = wrong
        for claim in claims {
            var entry = known[claim.position] ?? (claim, false, false)
            found = found ?? contradiction(in: claim, to: entry.claim)
            if claim.isRead { entry.isRead = true } else { entry.isSynced = true }
            known[claim.position] = entry
        }
        // The earliest, so that the counter-example doesn't depend on the dictionary's order.
        found =
            found
            ?? lengths.compactMap { shrinking(of: $0.key, $0.value) }.min {
                ($0.at, $0.example.summary) < ($1.at, $1.example.summary)
            }?.example
        let (synced, readBack) = (
            known.values.count(where: \.isSynced), known.values.count { $0.isSynced && $0.isRead }
        )
        let verdict: Verdict =
            if let found {
                .violated(found)
            } else if !unread.isEmpty {
                .unknown(reason: "\(unread.count) of the transfers couldn't be read when the run ended")
            } else if readBack == 0 {
                .unknown(
                    reason: "no synced append was read back; that needs write or read in the mix, and a longer run")
            } else {
                .correct
            }
        return JudgedProperty(
            property: FilePromise.bytes, verdict: verdict, basis: "\(readBack) of \(synced) synced appends read back")
    }

    private func contradiction(in claim: Claim, to first: Claim) -> Counterexample? {
        let file = claim.position.file
        if claim.transfer != first.transfer {
            return Counterexample(
                summary: "\(file) has had two appends at one place",
                events: [first.event(isOffender: false), claim.event(isOffender: true)])
        }
        if let append = appended[claim.transfer], append.file == file, append.sent <= claim.span.received { return nil }
        return Counterexample(
            summary: "a read of \(file) returned bytes that hadn't been appended to it",
            events: [claim.event(isOffender: true)])
    }

    /// The first answer that shows a file shorter than an earlier one did.
    private func shrinking(of file: LoadFile, _ answers: [Length]) -> (at: UInt64, example: Counterexample)? {
        var ended = answers.sorted { $0.span.received < $1.span.received }[...]
        var longest: Length?
        for answer in answers.sorted(by: { $0.span.sent < $1.span.sent }) {
            while let next = ended.first, next.span.received < answer.span.sent {
                if next.bytes > longest?.bytes ?? -1 { longest = next }
                ended.removeFirst()
            }
            guard let longest, answer.bytes < longest.bytes else { continue }
            if answer.bytes < 0, deletions[file] ?? .max <= answer.span.received { continue }
            let events = [(longest, false), (answer, true)].map { length, isOffender in
                length.span.event(
                    "\(length.verb) → \(length.bytes < 0 ? "no such file" : "\(length.bytes) bytes")",
                    isOffender: isOffender)
            }
            return (answer.span.sent, Counterexample(summary: "\(file) has lost synced bytes", events: events))
        }
        return nil
    }
}

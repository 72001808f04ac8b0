import ByteCoding
import Foundation
import ProtocolKit
import Verification

/// Holds ZooKeeper's reads against its own transaction IDs: a client that has seen a transaction must find that write or
/// a later one.
///
/// Sequential consistency implies this. But a history alone seldom shows a lost write without a search that is too long.
final class AcknowledgedWrites: @unchecked Sendable {  // `lock` guards everything
    private let lock = NSLock()
    /// Each node's latest acknowledged write, and a digest of its value.
    private var latest: [Bytes: (transaction: UInt64, digest: Int)] = [:]
    private var compared = 0
    private var verdict = Verdict.correct

    func noteWrite(_ path: Bytes, _ value: Bytes, transaction: UInt64) {
        lock.lock()
        defer { lock.unlock() }
        if latest[path]?.transaction ?? 0 <= transaction { latest[path] = (transaction, value.hashValue) }
    }

    /// - Parameters:
    ///   - found: the node's value and the transaction that has changed it last; nil if there is no such node.
    ///   - seen: the latest transaction that the client had seen when it sent the read.
    func noteRead(_ path: Bytes, _ found: (value: Bytes, transaction: UInt64)?, seen: UInt64) {
        lock.lock()
        defer { lock.unlock() }
        guard let write = latest[path], write.transaction <= seen else { return }
        compared += 1
        if let found, found.transaction > write.transaction || found.value.hashValue == write.digest { return }
        let summary =
            "a client that had seen transaction 0x\(String(seen, radix: 16)) didn't find the write of transaction "
            + "0x\(String(write.transaction, radix: 16)), or a later one, in \(path)"
        verdict = verdict.combined(with: .violated(Counterexample(summary: summary)))
    }

    /// The finding; nil if no read could be compared.
    var property: JudgedProperty? {
        lock.lock()
        defer { lock.unlock() }
        return compared == 0
            ? nil
            : JudgedProperty(
                property: "writes-kept", verdict: verdict, basis: "\(compared) reads held against acknowledged writes")
    }
}

import ProtocolKit
import Records

/// The times in which one kind of operation wasn't served to the clients of one side.
package struct KindSilences: Sendable, Codable {
    let kind: String
    let side: Int
    var silences = Silences()
    private var isTried = false
    private var lastService: UInt64?
    /// The useful answers before the first fault, less the declined ones.
    private var usefulLead = 0

    init(kind: String, side: Int) {
        self.kind = kind
        self.side = side
    }

    /// Whether the load mostly got useful answers before the first fault.
    var expectsUsefulAnswers: Bool { usefulLead > 0 }

    /// Records the end of an operation. A declined one counts as served only if the load mostly gets such answers.
    mutating func note(_ ending: Ending, after wait: Range<UInt64>, isAfterFault: Bool) {
        isTried = true
        switch ending {
        case .answered: if !isAfterFault { usefulLead += 1 }
        case .declined:
            if !isAfterFault { usefulLead -= 1 }
            if expectsUsefulAnswers { return silences.fail(after: wait) }
        case .failed, .indeterminate: return silences.fail(after: wait)
        }
        _ = silences.serve(after: wait)
        lastService = wait.upperBound
    }

    /// Adds the operations of another generator. Both must have ended.
    mutating func add(_ other: KindSilences) {
        silences.add(other.silences)
        isTried = isTried || other.isTried
        lastService = [lastService, other.lastService].compactMap(\.self).max()
    }

    /// Nil if the load had no such operation.
    package func service(windowNanoseconds: UInt64) -> KindService? {
        guard isTried else { return nil }
        return KindService(
            kind: kind, side: side, lastNanoseconds: lastService,
            outages: silences.outages(windowNanoseconds: windowNanoseconds))
    }
}

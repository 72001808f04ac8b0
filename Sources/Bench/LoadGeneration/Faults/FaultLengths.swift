import ProtocolKit
import Records

/// Keeps the length of faults that begin late, as those do that wait for a leader or for the holder of a lock.
struct FaultLengths {
    private var begun: [(planned: TimedFault, lateness: UInt64)] = []

    /// Notes that a fault has happened, at a time from the window's start.
    mutating func note(_ fault: TimedFault, at time: UInt64) {
        // Any command may be the one that ends the command before it.
        if fault.command != nil { begun.removeAll { $0.planned.command != nil } }
        guard fault.form?.isEnding == true else {
            return begun.append((fault, time - min(time, fault.afterNanoseconds)))
        }
        if let oldest = begun.firstIndex(where: { fault.ends($0.planned) }) { begun.remove(at: oldest) }
    }

    /// When a fault is due, from the window's start. An ending is put off if its fault would lose a tenth of its length.
    func time(of fault: TimedFault) -> UInt64 {
        let delays = begun.filter { fault.ends($0.planned) }.map { planned, lateness in
            let length = fault.afterNanoseconds - min(fault.afterNanoseconds, planned.afterNanoseconds)
            return planned.awaitsHolder || lateness > length / 10 ? lateness : 0
        }
        return fault.afterNanoseconds + (delays.max() ?? 0)
    }
}

extension TimedFault {
    /// Whether it ends faults of another's kind.
    fileprivate func ends(_ other: TimedFault) -> Bool {
        if command != nil { return other.command != nil }
        return switch (form, other.form) {
        case (.resume, .pause), (.client(_, .resume), .client(_, .pause)), (.client(_, .restart), .client(_, .kill)):
            true
        case (.restart, let other?): other.killedNode != nil
        case (.heal, let other?): other.isCut
        default: false
        }
    }
}

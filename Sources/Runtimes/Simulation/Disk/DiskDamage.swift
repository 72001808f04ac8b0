import ByteCoding
import ProtocolKit
import Workload

enum DiskDamage {
    case bitFlip
    /// The last record was written to the wrong offset.
    case misdirectedWrite
    /// Like ``bitFlip``, but checksums are computed after the damage. This models a runtime that ignores checksums.
    case unnoticedBitFlip
    /// Like ``misdirectedWrite``, but checksums are computed after the damage.
    case unnoticedMisdirectedWrite
}

extension SimulatedDisk {
    /// Encodes the disk in the real log format, corrupts the bytes, and runs the real recovery on them.
    ///
    /// - Returns: the damage detected, or nil if the disk is readable, in which case it now holds the data read.
    mutating func showDamages() -> LogDamage? {
        let kinds = damages
        damages = []
        for (damage, random) in kinds {
            var random = random
            switch damage {
            case .unnoticedBitFlip: image.flipBit(&random)
            case .unnoticedMisdirectedWrite: image.misdirectLast(&random)
            case .bitFlip, .misdirectedWrite: break
            }
        }
        guard let first = kinds.first else { return nil }
        var random = first.random.split(1)
        var bytes = DiskBytes(image, identity: identity, padding: random.below(24))
        for (damage, random) in kinds {
            var random = random
            switch damage {
            case .bitFlip: bytes.flipBit(&random)
            case .misdirectedWrite: bytes.misdirectLast(&random)
            case .unnoticedBitFlip, .unnoticedMisdirectedWrite: break
            }
        }
        do {
            (image, _) = try bytes.read()
            resetLive()
            return nil
        } catch {
            return error
        }
    }

    /// Loses sectors of unsynced data, as a power cut does while a write is under way.
    ///
    /// - Returns: bytes lost, bytes of a record that was cut short, and any damage that the log wrongly reports: a torn
    ///   write must never be mistaken for corruption.
    mutating func tear(_ random: inout SeededGenerator) -> (lost: Int, cutShort: Int, wrong: LogDamage?) {
        // A snapshot gets its own file after all earlier writes are synced, so a torn write never spans a snapshot.
        let ends = waiting.indices.filter { if case .snapshot = waiting[$0] { true } else { false } }
        let group = random.below(ends.count + 1)
        settle(group == 0 ? 0 : ends[group - 1] + 1)
        let writes = waiting.prefix { if case .snapshot = $0 { false } else { true } }
        var bytes = DiskBytes(image, identity: identity, padding: random.below(24))
        for write in writes { bytes.append(write) }
        bytes.tear(&random)
        var cutShort = 0
        do {
            (image, cutShort) = try bytes.read()
        } catch {
            return (forget(), 0, error)
        }
        return (forget(), cutShort, nil)
    }
}

extension DiskImage {
    /// Flips a bit of a stored payload, or of the hard state or snapshot if there is no log.
    mutating func flipBit(_ random: inout SeededGenerator) {
        let candidates = log.indices.filter { log[$0].payload.count > 0 }
        if let snapshot, snapshot.data.count > 0, candidates.isEmpty || random.chance(0.3) {
            self.snapshot = (snapshot.mark, snapshot.data.withFlippedBit(&random))
        } else if !candidates.isEmpty {
            let record = log[candidates[random.below(candidates.count)]]
            log[Int(record.index.rawValue - base - 1)] = LogRecord(
                index: record.index, tag: record.tag, kind: record.kind, payload: record.payload.withFlippedBit(&random)
            )
        } else if let state = hardState, state.count > 0 {
            hardState = state.withFlippedBit(&random)
        }
    }

    /// Overwrites an earlier record with the content of the last one.
    mutating func misdirectLast(_ random: inout SeededGenerator) {
        guard log.count > 1, let last = log.popLast() else { return }
        let place = random.below(log.count)
        log[place] = LogRecord(index: log[place].index, tag: last.tag, kind: last.kind, payload: last.payload)
    }
}

extension Bytes {
    fileprivate func withFlippedBit(_ random: inout SeededGenerator) -> Bytes {
        var array = withUnsafeBytes { [UInt8]($0) }
        array[random.below(array.count)] ^= 1 << UInt8(random.below(8))
        return Bytes(array)
    }
}

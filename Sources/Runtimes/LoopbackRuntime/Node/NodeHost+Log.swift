import ByteCoding
import Measurement
import ProtocolKit

extension NodeHost {
    /// Writes the node's records to an unsynced log; without a log they count as durable.
    func persistAtOnce() {
        let last = issued
        guard last > durable else { return }
        _ = snapshotWatch.submit()
        if let log, log.hasStaged, let error = plannedDiskError ?? log.write() { return halt(error) }
        persisted(through: last)
    }

    /// Submits a batch to the log unless one is already in flight.
    ///
    /// A leader doesn't sync on its loop unless an operation waits for its own disk. Always doing so gained 5 % with
    /// one write in flight, but a slow disk then blocks the leader.
    func submitToLog() {
        guard let log, !isLogBusy, log.hasStaged else { return }
        if let error = plannedDiskError { return halt(error) }
        // The chunks of a snapshot aren't synced, so a batch that has nothing else takes no longer on a slow disk.
        let start = strained != nil && issued > submitted ? MonotonicClock.now() : nil
        let bytes = log.stagedBytes + snapshotWatch.submit()
        submitted = issued
        if isHolding, log.stagedBytes <= SlowDisk.promptBytes {
            // A small batch with an operation waiting for it is synced here. That is faster than waking another thread
            // and being woken by it. (A leader waits only for the others' acks and goes on meanwhile.)
            if let error = log.write(isEmulated: start != nil) { return halt(error) }
            if let start {
                block(until: endOfSync(begun: start, bytes: bytes))
                log.endEmulatedSync()
            }
            return persisted(through: submitted)
        }
        isLogBusy = true
        log.submit(isEmulated: start != nil) { [self] error in
            loop.perform { [self] in
                guard let start, error == nil else { return logDidFinish(error) }
                loop.alarms.set(at: endOfSync(begun: start, bytes: bytes)) { [unowned self] _ in
                    self.log?.endEmulatedSync()
                    logDidFinish(nil)
                }
            }
        }
    }

    private func logDidFinish(_ error: RuntimeError?) {
        guard !isStopped else { return }
        isLogBusy = false
        log?.reclaim()
        if let error { return halt(error) }
        persisted(through: submitted)
    }

    private func persisted(through ticket: Ticket) {
        durable = ticket
        snapshotWatch.persisted()
        step(.persisted(through: ticket))
    }
}

// Storage for nodes. These functions are called from code that is compiled for each system, and would otherwise be
// copied into it.
extension NodeHost {
    @inline(never)
    func append(_ record: LogRecord) { log?.append(record) }

    @inline(never)
    func truncateSuffix(from index: LogIndex) { log?.truncateSuffix(from: index) }

    @inline(never)
    func discardPrefix(through index: LogIndex) { log?.discardPrefix(through: index) }

    @inline(never)
    func writeHardState(_ state: Bytes) { log?.writeHardState(state) }

    @inline(never)
    func beginSnapshot(_ mark: SnapshotMark) {
        snapshotWatch.begin()
        if let log { log.beginSnapshot(mark) } else { memorySnapshot.begin(mark) }
    }

    @inline(never)
    func writeSnapshot(_ data: Bytes) {
        snapshotWatch.add(bytes: data.count)
        if let log { log.writeSnapshot(data) } else { memorySnapshot.write(data) }
    }

    @inline(never)
    func commitSnapshot() {
        snapshotWatch.commit()
        if let log { log.commitSnapshot() } else { memorySnapshot.commit() }
    }

    @inline(never)
    func readSnapshot(_ transfer: UInt64, _ offset: UInt64, _ maximumBytes: Int) {
        guard let log else {
            if let part = memorySnapshot.read(transfer: transfer, offset: offset, maximumBytes: maximumBytes) {
                loop.perform { [self] in step(.snapshotRead(part)) }
            }
            return
        }
        log.readSnapshot(transfer: transfer, offset: offset, maximumBytes: maximumBytes) { [self] result in
            loop.perform { [self] in
                switch result {
                case .success(let part): if let part { step(.snapshotRead(part)) }
                // Reading synced data failed. As after a failed write, the disk can't be trusted.
                case .failure(let error): halt(error)
                }
            }
        }
    }
}

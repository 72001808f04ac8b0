import ByteCoding
import Foundation
import Glibc
import Measurement
import Synchronization

/// The process that a launcher has started. It starts the rank's worker, and carries the worker's messages over MPI.
///
/// So MPI's threads and memory hooks stay out of the process that measures, and a worker's crash doesn't end the job.
/// MPI's blocking calls spin, so the messenger polls: often after a message, then every 4 ms, and every 10 ms once there
/// have been only heartbeats for a while.
package final class Messenger {
    private struct Transfer {
        let request: MPILibrary.Request
        let peer: Int
        let kind: RankFrame.Kind
        let bytes: UnsafeMutableRawBufferPointer
    }

    private static let isSignalled = Atomic(false)
    /// The exit code for a job that has lost a part: a required resource is unavailable.
    package static let lossCode: Int32 = 69

    private let mpi: MPILibrary
    private let worker: WorkerProcess
    private let rank: Int
    private let size: Int
    private var fromWorker = ByteWriter()
    private var toWorker = ByteWriter()
    private var sends: [Transfer] = []
    private var receives: [Transfer] = []
    private var lastActivity = MonotonicClock.now()
    /// How the worker has ended; nil while it runs.
    private var workerStatus: Int32?
    private var isFinished = false
    private var finishedPeers = 0

    /// Runs a rank to the job's end.
    ///
    /// - Parameters:
    ///   - arguments: the program's name and its arguments.
    ///   - complain: shows the user an error.
    /// - Returns: the exit code, which for rank 0 is its worker's.
    package static func run(
        _ launcher: Launcher, executable: String, arguments: [String], complain: @escaping @Sendable (String) -> Void
    ) throws(RankError) -> Int32 {
        let mpi = try MPILibrary(launcher.libraries)
        let worker = try WorkerProcess(executable: executable, arguments: arguments, size: launcher.size)
        let (rank, size) = within(seconds: 120, mpi.start) {
            complain(
                "the \(launcher.size) ranks haven't found each other in 120 s; check that the hosts reach each other")
            return lossCode
        }
        guard size == launcher.size else {
            throw RankError(
                "the launcher has started \(launcher.size) ranks, and the MPI library sees \(size). Name the "
                    + "launcher's own library in \(Launcher.setting), or give srun --mpi=pmix or --mpi=pmi2")
        }
        for number in [SIGINT, SIGTERM, SIGHUP] {
            signal(number) { _ in Messenger.isSignalled.store(true, ordering: .relaxed) }
        }
        let status = Messenger(mpi, worker, rank: rank, size: size).carry()
        if rank == 0, status < 0 { complain("rank 0 was killed by signal \(-status)") }
        let code = rank != 0 ? 0 : status < 0 ? lossCode : status
        // A rank that has stalled never finishes.
        within(seconds: 5, mpi.finish) { code }
        return code
    }

    /// Runs a call that may never return. If it is late, the process exits with the code of `giveUp`.
    private static func within<Value>(
        seconds: Int, _ call: () -> Value, giveUp: @escaping @Sendable () -> Int32
    ) -> Value {
        let returned = DispatchSemaphore(value: 0)
        Thread.detachNewThread {
            if returned.wait(timeout: .now() + .seconds(seconds)) == .timedOut { _exit(giveUp()) }
        }
        defer { returned.signal() }
        return call()
    }

    private init(_ mpi: MPILibrary, _ worker: WorkerProcess, rank: Int, size: Int) {
        (self.mpi, self.worker, self.rank, self.size) = (mpi, worker, rank, size)
    }

    /// Carries messages until rank 0 is done, and returns how the worker has ended.
    private func carry() -> Int32 {
        RankFrame(kind: .ready, peer: rank).append(to: &toWorker)
        while !isFinished {
            if Self.isSignalled.exchange(false, ordering: .relaxed) { send(RankFrame(kind: .signalled, peer: 0)) }
            if workerStatus == nil { readWorker() }
            progress()
            writeWorker()
            pause()
        }
        // Each rank's last message is this one. MPI complains of any that is still unreceived when it finishes.
        for other in rank == 0 ? 1..<size : 0..<1 { send(RankFrame(kind: .finished, peer: other)) }
        let deadline = MonotonicClock.now() + 2_000_000_000
        while !sends.isEmpty || finishedPeers < (rank == 0 ? size - 1 : 1), MonotonicClock.now() < deadline {
            progress()
            usleep(1_000)
        }
        return workerStatus ?? worker.end()
    }

    private func readWorker() {
        let count = fromWorker.fill(1 << 18) { read(worker.socket, $0, 1 << 18) }
        let hasEnded = count == 0 || (count < 0 && errno != EAGAIN && errno != EINTR)
        while let frame = RankFrame.take(from: &fromWorker) {
            if frame.kind != .heartbeat { lastActivity = MonotonicClock.now() }
            send(frame)
        }
        guard hasEnded else { return }
        let status = worker.end()
        workerStatus = status
        if rank == 0 {
            isFinished = true
        } else if status == Self.lossCode {
            // The worker has given rank 0 up, so only the launcher can end the job.
            _exit(status)
        } else {
            let how = status < 0 ? "was killed by signal \(-status)" : "ended with exit code \(status)"
            send(RankFrame(kind: .workerEnded, peer: 0, bytes: Bytes(how)))
        }
    }

    private func writeWorker() {
        guard workerStatus == nil else { return toWorker.removeAll() }
        guard !toWorker.isEmpty else { return }
        let count = Glibc.send(worker.socket, toWorker.readable.baseAddress, toWorker.count, Int32(MSG_NOSIGNAL))
        if count > 0 { toWorker.consume(count) }
    }

    private func send(_ frame: RankFrame) {
        guard frame.peer != rank else { return frame.append(to: &toWorker) }
        let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: frame.bytes.count, alignment: 1)
        frame.bytes.withUnsafeBytes { bytes.copyMemory(from: $0) }
        let request = mpi.send(bytes, to: frame.peer, tag: frame.kind.rawValue)
        sends.append(Transfer(request: request, peer: frame.peer, kind: frame.kind, bytes: bytes))
    }

    /// Lets MPI work, and hands on the messages that are complete, each sender's in their order.
    private func progress() {
        while let (source, tag, count) = mpi.arriving() {
            let bytes = UnsafeMutableRawBufferPointer.allocate(byteCount: count, alignment: 1)
            let request = mpi.receive(bytes, from: source, tag: tag)
            receives.append(
                Transfer(request: request, peer: source, kind: .init(rawValue: tag) ?? .bytes, bytes: bytes))
        }
        var unfinished: Set<Int> = []
        receives = receives.filter { transfer in
            guard !unfinished.contains(transfer.peer), mpi.isDone(transfer.request) else {
                unfinished.insert(transfer.peer)
                return true
            }
            if transfer.kind == .finished { (isFinished, finishedPeers) = (true, finishedPeers + 1) }
            RankFrame(kind: transfer.kind, peer: transfer.peer, bytes: Bytes(copying: .init(transfer.bytes)))
                .append(to: &toWorker)
            release(transfer)
            return false
        }
        sends = sends.filter { transfer in
            guard mpi.isDone(transfer.request) else { return true }
            release(transfer)
            return false
        }
    }

    private func release(_ transfer: Transfer) {
        transfer.bytes.deallocate()
        if transfer.kind != .heartbeat { lastActivity = MonotonicClock.now() }
    }

    private func pause() {
        let idle = MonotonicClock.now() - lastActivity
        let isQuiet = idle > 100_000_000 && receives.isEmpty
        var time = timespec(tv_sec: 0, tv_nsec: isQuiet ? 10_000_000 : Int(min(max(idle, 100_000), 4_000_000)))
        guard workerStatus == nil else {
            nanosleep(&time, nil)
            return
        }
        var socket = pollfd(fd: worker.socket, events: Int16(toWorker.isEmpty ? POLLIN : POLLIN | POLLOUT), revents: 0)
        let milliseconds = Int32(time.tv_nsec / 1_000_000)
        if poll(&socket, 1, milliseconds) == 0, milliseconds == 0 { nanosleep(&time, nil) }
    }
}

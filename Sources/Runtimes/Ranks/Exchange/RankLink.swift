import ByteCoding
import Foundation
import Glibc

/// A worker's way to the other ranks: its socket to the messenger.
package final class RankLink: @unchecked Sendable {  // `lock` guards writing, and one thread reads
    package let size: Int
    package private(set) var rank = 0
    private let socket: Int32
    private let lock = NSLock()
    private var input = ByteWriter()

    /// The link of this process, once the job has begun; nil if the process is no worker.
    package static func inherited() throws(RankError) -> RankLink? {
        guard let text = getenv(WorkerProcess.variable).map({ String(cString: $0) }) else { return nil }
        unsetenv(WorkerProcess.variable)
        let numbers = text.split(separator: " ").compactMap { Int32($0) }
        guard numbers.count == 2 else { throw RankError("\(WorkerProcess.variable) is for coordbench's own use") }
        _ = fcntl(numbers[0], F_SETFD, FD_CLOEXEC)
        let link = RankLink(socket: numbers[0], rank: 0, size: Int(numbers[1]))
        // The messenger has said why the job didn't begin.
        guard let first = link.receive() else { _exit(Messenger.lossCode) }
        link.rank = first.peer
        return link
    }

    init(socket: Int32, rank: Int, size: Int) { (self.socket, self.rank, self.size) = (socket, rank, size) }

    /// Sends a frame. It is lost if the messenger is gone.
    func send(_ frame: RankFrame) {
        var output = ByteWriter(capacity: frame.bytes.count + 16)
        frame.append(to: &output)
        lock.lock()
        defer { lock.unlock() }
        while !output.isEmpty {
            let count = Glibc.send(socket, output.readable.baseAddress, output.count, Int32(MSG_NOSIGNAL))
            guard count > 0 || errno == EINTR else { return }
            output.consume(max(0, count))
        }
    }

    /// Waits for the next frame; nil once the link has ended.
    func receive() -> RankFrame? {
        while true {
            if let frame = RankFrame.take(from: &input) { return frame }
            let count = input.fill(1 << 18) { read(socket, $0, 1 << 18) }
            guard count > 0 || (count < 0 && errno == EINTR) else { return nil }
        }
    }

    /// Ends the link, and with it any wait to send or to receive.
    func end() { shutdown(socket, Int32(SHUT_RDWR)) }

    /// The processor time that a worker's messenger has used, in nanoseconds.
    package static var messengerNanoseconds: UInt64 {
        var (clock, time) = (clockid_t(), timespec())
        guard clock_getcpuclockid(getppid(), &clock) == 0, clock_gettime(clock, &time) == 0 else { return 0 }
        return UInt64(time.tv_sec * 1_000_000_000 + time.tv_nsec)
    }
}

import Dispatch
import Glibc
import Harness
import LoadGeneration
import Measurement
import ProtocolKit
import Ranks
import Synchronization

/// Turns SIGINT, SIGTERM and SIGHUP into a request to stop while the instance exists. A second signal ends the process.
///
/// The handler writes to a pipe that a Dispatch source reads. Dispatch's signal sources need the signals blocked on
/// every thread, and node processes would inherit that mask. They don't inherit handlers.
final class SignalWatch {
    /// The write end of the pipe, set once before the handler is installed.
    private nonisolated(unsafe) static var pipeEnd: Int32 = -1

    /// The handled signals, without SIGHUP if the process was started with it ignored, as under `nohup`.
    private let signals: [Int32]
    private let source: any DispatchSourceRead

    private static let stopping = "stopping; what was measured is saved"

    init(_ interruption: Interruption, says message: String = "\n\(stopping) (Ctrl-C again to quit now)") {
        var ends: [Int32] = [-1, -1]
        precondition(pipe(&ends) == 0, "no pipe for signals")
        for end in ends {
            _ = fcntl(end, F_SETFD, FD_CLOEXEC)
            _ = fcntl(end, F_SETFL, O_NONBLOCK)
        }
        Self.pipeEnd = ends[1]
        signals = [SIGINT, SIGTERM] + (Self.isIgnored(SIGHUP) ? [] : [SIGHUP])
        let queue = DispatchQueue(label: "coordbench.signals")
        source = DispatchSource.makeReadSource(fileDescriptor: ends[0], queue: queue)
        source.setEventHandler(handler: Self.handler(interruption, message, reading: ends[0]))
        source.activate()
        interruption.onReport { Terminal.note($0) }
        interruption.onWarning { Terminal.warn([$0]) }
        if let exchange = Launch.job?.exchange {
            exchange.onStop {
                guard interruption.request() else { return }
                Terminal.note("\n" + (exchange.trouble.map { "\($0); " } ?? "") + Self.stopping)
            }
            interruption.onRequest { exchange.stop() }
        }
        // The parent may have left the signals blocked, as Dispatch's threads do.
        var wanted = sigset_t()
        sigemptyset(&wanted)
        for number in signals { sigaddset(&wanted, number) }
        pthread_sigmask(SIG_UNBLOCK, &wanted, nil)
        for number in signals {
            signal(number) { caught in
                var byte = UInt8(truncatingIfNeeded: caught)
                _ = Glibc.write(SignalWatch.pipeEnd, &byte, 1)
            }
        }
    }

    deinit {
        for number in signals { signal(number, SIG_DFL) }
        source.cancel()
    }

    private static func isIgnored(_ number: Int32) -> Bool {
        var action = sigaction()
        sigaction(number, nil, &action)
        return unsafeBitCast(action.__sigaction_handler.sa_handler, to: Int.self)
            == unsafeBitCast(SIG_IGN, to: Int.self)
    }

    private nonisolated static func handler(
        _ interruption: Interruption, _ message: String, reading descriptor: Int32
    ) -> @Sendable () -> Void {
        let first = Mutex<(signal: UInt8, time: UInt64)>((0, 0))
        return {
            var byte: UInt8 = 0
            while Glibc.read(descriptor, &byte, 1) == 1 {
                guard interruption.request() else {
                    // A batch system signals each of a job's processes, so rank 0 hears of one signal many times.
                    if Launch.job != nil { continue }
                    // GNU timeout signals the process, and then its group.
                    let earlier = first.withLock { $0 }
                    if byte == earlier.signal, MonotonicClock.now() < earlier.time + .milliseconds(50) { continue }
                    for words in interruption.lastWords { Terminal.note("warning: \(words)") }
                    _exit(ExitStatus.interrupted.rawValue)
                }
                Terminal.note(message)
                first.withLock { $0 = (byte, MonotonicClock.now()) }
            }
        }
    }
}

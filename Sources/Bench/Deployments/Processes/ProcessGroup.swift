import CKeeper
import Foundation
import Glibc
import LoadGeneration
import LoopbackRuntime
import Measurement
import Records
import UserText

/// A shell command with all the processes that it starts, none of which outlives this program.
///
/// A keeper (`ckeeper.h`) adopts those that detach, as daemons do. It ends them all if this program is killed.
package final class ProcessGroup {
    package typealias Streams = (input: Int32, output: Int32)

    private let keeper: pid_t
    /// This program's end of the keeper's socket.
    private let lifeline: Int32
    /// The keeper's reports so far: the command's process, and then its status.
    private var reports: [Int32] = []
    /// How the keeper has ended; nil while it has a process to keep.
    private var keeperStatus: Int32?
    private var isOver = false
    /// The number of processes above the command that make its host.
    private let hostProcesses: Int
    /// The latest list of processes, its time, and the newest process ID on the machine before it was made.
    private var listed: (processes: [pid_t], time: UInt64, newest: [UInt8])?

    private static let mostProcesses = 1 << 15
    /// How long processes may take to die. Those of another user never do.
    private static let killNanoseconds: UInt64 = 5_000_000_000

    /// The words that start this program again. If it was started through ld.so, that is its executable.
    package static let thisProgram: [String] = {
        let all = ((try? AtomicFile.read("/proc/self/cmdline")) ?? []).dropLast().split(
            separator: 0, omittingEmptySubsequences: false)
        let loaded = all.dropFirst().dropLast(max(0, CommandLine.arguments.count - 1))
        return ["/proc/self/exe"] + loaded.map { String(decoding: $0, as: UTF8.self) }
    }()

    private static let script = """
        if [ -n "$3" ]; then exec <&8 >&9 8<&- 9>&-; fi
        cd "$1" && exec /bin/sh -c "$2"
        """

    /// - Parameters:
    ///   - output: the file for standard output and standard error.
    ///   - environment: variables in addition to this program's.
    ///   - host: the words that run a command on a host of `chosts.h`; empty for this one.
    ///   - streams: descriptors for standard input and standard output instead.
    package init(
        _ command: String, in folder: String, output: String, environment: [String: String], host: [String] = [],
        streams: Streams? = nil
    )
        throws(RuntimeError)
    {
        let (near, far) = try Self.socketPair()
        defer { close(far) }
        let variables = environment.map { "\($0)=\($1)" }
        let words = Self.thisProgram + [CKEEPER_FLAG] + host + ["/usr/bin/env"] + variables
        let arguments = ["/bin/sh", "-c", Self.script, "sh", folder, command, streams == nil ? "" : "streams"]
        let extras = streams.map { [$0.input, $0.output] } ?? []
        guard let keeper = spawnProcess(words + arguments, input: far, output: output, errors: output, extras: extras)
        else {
            let reason = String(cString: strerror(errno))
            close(near)
            throw .socket(call: "starting a shell", reason: reason)
        }
        self.keeper = keeper
        lifeline = near
        hostProcesses = host.isEmpty ? 0 : 2
    }

    deinit { end(withinNanoseconds: 0) }

    /// How the command has ended, as `waitpid` says it; nil while it runs.
    package var status: Int32? {
        let hasEnded = isEmpty
        return report(1, waiting: false) ?? (hasEnded ? keeperStatus : nil)
    }

    /// All of the command's processes, parents first. This reads `/proc`, which takes about a millisecond.
    package var processes: [pid_t] {
        guard report(0, waiting: true) != nil, !isEmpty else { return [] }
        return Self.descendants(of: keeper)
    }

    /// The same for a reading of their usage, which may list some that have ended. It searches `/proc` only if a process
    /// has started anywhere, or after a second.
    package var recentProcesses: [pid_t] {
        let now = MonotonicClock.now()
        let load = (try? AtomicFile.read("/proc/loadavg")) ?? []
        let newest = Array(load[(load.lastIndex(of: 0x20) ?? 0)...])
        if let listed, listed.newest == newest, now < listed.time + 1_000_000_000 { return listed.processes }
        let found = Array(processes.dropFirst(hostProcesses))
        listed = (found, now, newest)
        return found
    }

    /// The command's own process; nil once it has ended.
    package var leader: pid_t? { status == nil ? report(0, waiting: true) : nil }

    package static func descendants(of root: pid_t) -> [pid_t] {
        Array(unsafeUninitializedCapacity: mostProcesses) { found, count in
            count = Int(ckeeper_descendants(root, found.baseAddress, Int32(mostProcesses)))
        }
    }

    /// Whether every process has ended.
    package var isEmpty: Bool {
        var status: Int32 = 0
        if keeperStatus == nil, waitpid(keeper, &status, WNOHANG) != 0 { keeperStatus = status }
        return keeperStatus != nil
    }

    private func report(_ place: Int, waiting waits: Bool) -> Int32? {
        while reports.count <= place, !isOver {
            var number: Int32 = 0
            let length = recv(lifeline, &number, MemoryLayout<Int32>.size, waits ? 0 : Int32(MSG_DONTWAIT))
            if length < 0, errno == EINTR { continue }
            guard length > 0 else { break }
            reports.append(number)
        }
        return reports.dropFirst(place).first
    }

    /// How a command has ended, in words: `with exit code 1`.
    package static func words(of status: Int32) -> String {
        status & 0x7F == 0 ? "with exit code \(status >> 8 & 0xFF)" : "by signal \(status & 0x7F)"
    }

    /// The last lines of a command's output, indented. Go names the cause of a crash before a long trace, so that is added.
    package static func lastLines(of output: String, command: String = "") -> String {
        var bytes = [UInt8](repeating: 0, count: 16 << 10)
        let file = open(output, O_RDONLY | O_CLOEXEC)
        let count = pread(file, &bytes, bytes.count, off_t(max(0, (AtomicFile.size(of: output) ?? 0) - bytes.count)))
        if file >= 0 { close(file) }
        let end = bytes.prefix(max(0, count))
        let linesOf = { (part: ArraySlice<UInt8>) in
            String(decoding: part, as: UTF8.self).split(whereSeparator: \.isNewline)
        }
        var lines = Array(linesOf(end.suffix(2048)).suffix(8))
        let cause = linesOf(end).last { $0.count < 1024 && ($0.hasPrefix("panic: ") || $0.hasPrefix("fatal error: ")) }
        if let cause, !lines.contains(cause) { lines = [cause, "..."] + lines }
        return lines.map { line in
            let scalars = line.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }
            let text = Credentials.hidden(in: String(String.UnicodeScalarView(scalars)), printedBy: command)
            return "    " + shortened(KnownSecrets.masked(text))
        }.joined(separator: "\n")
    }

    /// A long line of a log may have its message at either end.
    private static func shortened(_ line: String) -> String {
        line.count > 400 ? "\(line.prefix(250)) ... \(line.suffix(100))" : line
    }

    /// Two connected sockets, which a new process doesn't inherit.
    package static func socketPair() throws(RuntimeError) -> (near: Int32, far: Int32) {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw .socket(call: "socketpair", reason: String(cString: strerror(errno)))
        }
        return (ends[0], ends[1])
    }

    /// A pipe, which a new process doesn't inherit.
    package static func pipe() throws(RuntimeError) -> (reading: Int32, writing: Int32) {
        var ends: [Int32] = [0, 0]
        guard ckeeper_pipe(&ends) == 0 else { throw .socket(call: "pipe", reason: String(cString: strerror(errno))) }
        return (ends[0], ends[1])
    }

    /// Runs a command for at most a time, and returns the first 64 KiB of its standard output.
    package static func output(
        of command: String, in folder: String, errors: String, environment: [String: String], host: [String] = [],
        within nanoseconds: UInt64
    ) throws(RuntimeError) -> [UInt8] {
        let (near, far) = try socketPair()
        defer { close(near) }
        shutdown(near, Int32(SHUT_WR))
        let started = Result { () throws(RuntimeError) in
            try ProcessGroup(
                command, in: folder, output: errors, environment: environment, host: host, streams: (far, far))
        }
        close(far)
        let (group, end) = (try started.get(), MonotonicClock.now() + nanoseconds)
        defer { group.end(withinNanoseconds: 0) }
        var (bytes, count) = ([UInt8](repeating: 0, count: 64 << 10), 0)
        while count < bytes.count, MonotonicClock.now() < end {
            var ready = pollfd(fd: near, events: Int16(POLLIN), revents: 0)
            guard poll(&ready, 1, 20) > 0 else { continue }
            let more = bytes[count...].withUnsafeMutableBytes { read(near, $0.baseAddress, $0.count) }
            guard more > 0 else { break }
            count += more
        }
        return Array(bytes[..<count])
    }

    /// Asks the processes to end, and kills those that haven't after a time.
    package func end(withinNanoseconds: UInt64) {
        guard !isOver else { return }
        if withinNanoseconds > 0 {
            send(SIGTERM)
            waitUntilEmpty(for: withinNanoseconds)
        }
        let deadline = MonotonicClock.now() + Self.killNanoseconds
        while !isEmpty, MonotonicClock.now() < deadline, send(SIGKILL) { waitUntilEmpty(for: 100_000_000) }
        _ = report(1, waiting: false)
        isOver = true
        close(lifeline)
    }

    private func waitUntilEmpty(for nanoseconds: UInt64) {
        let deadline = MonotonicClock.now() + nanoseconds
        while !isEmpty, MonotonicClock.now() < deadline { Pause.milliseconds(1) }
    }

    /// Sends a signal to every process, also to those that are started meanwhile.
    ///
    /// - Returns: false if a process belongs to another user.
    @discardableResult
    package func send(_ signal: Int32) -> Bool {
        var reached: Set<pid_t> = []
        var isAllowed = true
        repeat {
            let others = processes.filter { reached.insert($0).inserted }
            guard !others.isEmpty else { break }
            for process in others where kill(process, signal) != 0 && errno == EPERM { isAllowed = false }
            // Only a process that can't run any more is sure to start no other.
        } while isAllowed && [SIGSTOP, SIGKILL].contains(signal)
        return isAllowed
    }

    /// Lets stopped processes run for a moment, and stops them again.
    package func run(forNanoseconds time: UInt64) {
        // A search for them takes longer than such a moment.
        let known = processes
        var pause = timespec(tv_sec: Int(time / 1_000_000_000), tv_nsec: Int(time % 1_000_000_000))
        for process in known { kill(process, SIGCONT) }
        nanosleep(&pause, nil)
        for process in known { kill(process, SIGSTOP) }
        send(SIGSTOP)
    }
}

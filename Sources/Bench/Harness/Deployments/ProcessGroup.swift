import Foundation
import Glibc
import LoopbackRuntime
import Measurement
import Records
import UserText

/// A shell command with all the processes that it starts, none of which outlives this program.
///
/// They form a process group. A watcher in the group ends it when a socket to this program closes, which covers a kill
/// of this program. Processes that leave the group, as daemons do, are found by a descriptor or a variable that
/// they inherit.
package final class ProcessGroup {
    package let leader: pid_t
    /// This program's end of the socket.
    private let lifeline: Int32
    /// The target of the link `/proc/PID/fd/9` in every process of the command.
    private let mark: String
    private var ended: Int32?
    private var isOver = false

    // The kernel sends SIGHUP to a group with a stopped process when its parent ends, and the watcher must outlive that.
    private static let script = """
        exec 9<&0 </dev/null
        group=$3
        send() {
            for mark in /proc/[0-9]*/fd/9; do
                if [ "$mark" -ef /proc/self/fd/0 ]; then mark=${mark#/proc/}; kill "$1" "${mark%%/*}"; fi
            done
            for mark in $(grep -lsFxz "COORDBENCH_GROUP=$group" /proc/[0-9]*/environ); do
                mark=${mark#/proc/}; kill "$1" "${mark%%/*}"
            done
            kill "$1" 0
        }
        (trap '' TERM HUP; exec <&9 8<&- 9<&-; read -r _; send -TERM; sleep 5; send -KILL) &
        if [ -n "$4" ]; then exec <&8 >&8 8<&-; fi
        cd "$1" && export COORDBENCH_GROUP="$group" && exec /bin/sh -c "$2"
        """

    /// - Parameters:
    ///   - output: the file for standard output and standard error.
    ///   - environment: variables in addition to this program's.
    ///   - socket: a descriptor for standard input and standard output instead.
    package init(
        _ command: String, in folder: String, output: String, environment: [String: String], socket: Int32? = nil
    )
        throws(RuntimeError)
    {
        let (near, far) = try Self.socketPair()
        defer { close(far) }
        let words = ["/usr/bin/env"] + environment.map { "\($0)=\($1)" } + ["/bin/sh", "-c", Self.script, "sh"]
        let mark = AtomicFile.linkTarget("/proc/self/fd/\(far)") ?? "\(getpid()) \(MonotonicClock.now())"
        let arguments = [folder, command, mark, socket == nil ? "" : "socket"]
        guard let leader = spawnProcess(words + arguments, input: far, output: output, errors: output, extra: socket)
        else {
            let reason = String(cString: strerror(errno))
            close(near)
            throw .socket(call: "starting a shell", reason: reason)
        }
        (self.leader, lifeline, self.mark) = (leader, near, mark)
    }

    deinit { end(withinNanoseconds: 0) }

    /// How the command has ended, as `waitpid` says it; nil while it runs.
    package var status: Int32? {
        var status: Int32 = 0
        if ended == nil, waitpid(leader, &status, WNOHANG) == leader { ended = status }
        return ended
    }

    /// How a command has ended, in words: `with exit code 1`.
    package static func words(of status: Int32) -> String {
        status & 0x7F == 0 ? "with exit code \(status >> 8 & 0xFF)" : "by signal \(status & 0x7F)"
    }

    /// The last lines of a command's output, indented.
    package static func lastLines(of output: String, command: String = "") -> String {
        var bytes = [UInt8](repeating: 0, count: 2048)
        let file = open(output, O_RDONLY | O_CLOEXEC)
        let count = pread(file, &bytes, bytes.count, off_t(max(0, (AtomicFile.size(of: output) ?? 0) - bytes.count)))
        if file >= 0 { close(file) }
        let lines = String(decoding: bytes.prefix(max(0, count)), as: UTF8.self).split(whereSeparator: \.isNewline)
        return lines.suffix(8).map { line in
            let scalars = line.unicodeScalars.map { $0.properties.generalCategory == .control ? " " : $0 }
            return "    " + Credentials.hidden(in: String(String.UnicodeScalarView(scalars)), printedBy: command)
        }.joined(separator: "\n")
    }

    /// Two connected sockets, which a new process doesn't inherit.
    package static func socketPair() throws(RuntimeError) -> (near: Int32, far: Int32) {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends) == 0 else {
            throw .socket(call: "socketpair", reason: String(cString: strerror(errno)))
        }
        return (ends[0], ends[1])
    }

    /// Runs a command for at most a time, and returns the first 64 KiB of its standard output.
    package static func output(
        of command: String, in folder: String, errors: String, environment: [String: String], within nanoseconds: UInt64
    ) throws(RuntimeError) -> [UInt8] {
        let (near, far) = try socketPair()
        defer { close(near) }
        shutdown(near, Int32(SHUT_WR))
        let started = Result { () throws(RuntimeError) in
            try ProcessGroup(command, in: folder, output: errors, environment: environment, socket: far)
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
        isOver = true
        // The watcher is still in the group, so its number can't have been given to another.
        send(SIGTERM)
        let deadline = MonotonicClock.now() + withinNanoseconds
        while MonotonicClock.now() < deadline, status == nil || !marked.isEmpty { Pause.milliseconds(5) }
        send(SIGKILL)
        if status == nil { waitpid(leader, nil, 0) }
        close(lifeline)
    }

    private func send(_ signal: Int32) {
        let strays = marked.filter { getpgid($0) != leader }
        kill(-leader, signal)
        for process in strays { kill(process, signal) }
    }

    private var marked: [pid_t] {
        AtomicFile.names(in: "/proc").compactMap { pid_t($0) }
            .filter { $0 != getpid() && (AtomicFile.linkTarget("/proc/\($0)/fd/9") == mark || hasVariable($0)) }
    }

    private func hasVariable(_ process: pid_t) -> Bool {
        let (all, own) = ((try? AtomicFile.read("/proc/\(process)/environ")) ?? [], "COORDBENCH_GROUP=\(mark)")
        return Data(all).range(of: Data((own + "\0").utf8)) != nil
    }
}

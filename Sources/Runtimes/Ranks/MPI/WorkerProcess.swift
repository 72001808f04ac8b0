import Foundation
import Glibc

/// A rank's worker, from its messenger's side: this program again, with the same arguments.
///
/// It has a process group of its own, so it outlives a launcher's SIGKILL for long enough to save results and to stop
/// its nodes.
struct WorkerProcess {
    /// The variable that tells a worker its socket and the number of ranks.
    static let variable = "COORDBENCH_WORKER"

    let socket: Int32
    private let process: pid_t

    init(executable: String, arguments: [String], size: Int) throws(RankError) {
        var ends: [Int32] = [0, 0]
        guard socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends) == 0 else { throw Self.failure(errno) }
        defer { close(ends[1]) }
        socket = ends[0]
        _ = fcntl(socket, F_SETFD, FD_CLOEXEC)
        _ = fcntl(socket, F_SETFL, O_NONBLOCK)
        var variables = ProcessInfo.processInfo.environment
        // The worker's own children are no ranks.
        (variables[Self.variable], variables[Launcher.setting]) = ("\(ends[1]) \(size)", "off")
        var actions = posix_spawn_file_actions_t()
        var attributes = posix_spawnattr_t()
        posix_spawn_file_actions_init(&actions)
        posix_spawnattr_init(&attributes)
        defer {
            posix_spawn_file_actions_destroy(&actions)
            posix_spawnattr_destroy(&attributes)
        }
        if let launcher = variables["PMI_FD"].flatMap({ Int32($0) }) {
            posix_spawn_file_actions_addclose(&actions, launcher)
        }
        posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETPGROUP))
        let words = arguments.map { strdup($0) }
        let settings = variables.map { strdup("\($0)=\($1)") }
        defer { for text in words + settings { free(text) } }
        var child: pid_t = 0
        let result = posix_spawn(&child, executable, &actions, &attributes, words + [nil], settings + [nil])
        guard result == 0 else { throw Self.failure(result) }
        process = child
    }

    private static func failure(_ code: Int32) -> RankError {
        RankError("a rank can't start its worker: \(String(cString: strerror(code)))")
    }

    /// Ends the worker's input, and waits for its exit. After ten seconds it is killed.
    ///
    /// - Returns: its exit code, or the negative number of the signal that has ended it.
    func end() -> Int32 {
        shutdown(socket, Int32(SHUT_RDWR))
        kill(process, SIGCONT)
        var status: Int32 = 0
        var looks = 0
        while waitpid(process, &status, WNOHANG) == 0 {
            looks += 1
            if looks == 2_000 { kill(process, SIGKILL) }
            usleep(5_000)
        }
        return status & 0x7F == 0 ? status >> 8 & 0xFF : -(status & 0x7F)
    }
}

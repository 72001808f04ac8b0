import ProtocolKit
import Foundation
import LoadGeneration
import LoopbackRuntime
import Measurement
import Records
import Synchronization
import UserText

/// Runs the user's commands among a trial's faults.
///
/// On running servers a command is never killed, and neither is anything that it starts. It may be about to bring a server back.
final class Drill {
    /// How long commands may go on after the window, in nanoseconds.
    static let patience = UInt64.seconds(120)

    private static let leaderName = TimedFault.leaderVariable
    private static let struckName = TimedFault.struckVariable

    private let folder: String
    private let interruption: Interruption
    private let findLeaders: (@Sendable () -> [SeenLeader])?
    /// The nodes that the trial has started; nil for running servers.
    private let cluster: (any Deployment)?
    private var processes: [pid_t] = []
    /// The commands that haven't been seen to end.
    private var running: Set<pid_t> = []
    private let ends = EndTimes()
    private var deadline: UInt64?
    /// How long the servers took to name their leader before the first command.
    private var lookNanoseconds: UInt64?
    /// The leader that the latest command to name one was given, or else the first command.
    private var struck: SeenLeader?
    /// Whether a command still ran when the window ended.
    private(set) var hasOutlastedWindow = false

    /// - Parameter folder: the place for the commands' output.
    init(in folder: String, on deployment: any Deployment, isPrivate: Bool, _ interruption: Interruption) {
        self.folder = folder
        self.interruption = interruption
        findLeaders = deployment.abilities.findLeaders
        cluster = isPrivate ? deployment : nil
    }

    deinit {
        for process in running where cluster != nil {
            kill(-process, SIGKILL)
            waitpid(process, nil, 0)
        }
    }

    /// Whether a command of a trial names the leader.
    static func namesLeader(_ plan: PlannedTrial) -> Bool {
        plan.faults.contains { $0.command?.contains(leaderName) == true }
    }

    private func output(of number: Int) -> String { "\(folder)/command-\(number).log" }

    /// Starts a command with `/bin/sh`. A command whose text names a variable without a value isn't run. A script that
    /// the command calls gets such a variable unset, so it should begin with `set -u`.
    func start(_ command: String) throws {
        let leader = leader(for: command)
        var known = (leader?.variables(named: Self.leaderName) ?? [:]).merging(
            struck?.variables(named: Self.struckName) ?? [:]
        ) { $1 }
        var names = [Self.leaderName, Self.struckName].flatMap { name in SeenLeader.suffixes.map { name + $0 } }
        if let cluster {
            known["COORDBENCH_ADDRESSES"] = cluster.addresses.map(\.description).joined(separator: ",")
            known["COORDBENCH_DATA"] = cluster.abilities.dataFolder
            names.append("COORDBENCH_DATA")
        }
        // With an empty variable, a command may strike far more than one server.
        let words = Self.words(in: command)
        if let missing = names.first(where: { words.contains($0) && known[$0] == nil }) {
            throw DeploymentError("it wasn't run, because the servers show no value for $\(missing)")
        }
        try AtomicFile.makeFolder(folder)
        let input = open("/dev/null", O_RDONLY | O_CLOEXEC)
        defer { close(input) }
        let start = ["/usr/bin/env"] + names.flatMap { ["-u", $0] } + known.map { "\($0)=\($1)" }
        let file = output(of: processes.count)
        let host = cluster?.abilities.clientHost?(command) ?? []
        Self.withholdInheritedDescriptors()
        guard
            let process = spawnProcess(
                host + start + ["/bin/sh", "-c", command], input: input, output: file, errors: file)
        else { throw DeploymentError("it couldn't be started: \(String(cString: strerror(errno)))") }
        if processes.isEmpty || command.contains(Self.leaderName) { struck = leader }
        ends.watch(process, as: processes.count)
        processes.append(process)
        running.insert(process)
    }

    private static func words(in command: String) -> [String] {
        command.split { !$0.isLetter && !$0.isNumber && $0 != "_" }.map(String.init)
    }

    /// A later command may be the one that brings the servers back. So unless it names the leader, it waits only a little
    /// longer for their answer than the first command did.
    private func leader(for command: String) -> SeenLeader? {
        if let cluster {
            // The struck node may be paused, and the question would wait for it.
            if struck != nil, command.contains(Self.struckName), !command.contains(Self.leaderName) { return nil }
            let all = Array(cluster.addresses.indices)
            guard let node = all.count == 1 ? NodeID(0) : cluster.leader(among: all) else { return nil }
            let address = cluster.addresses[Int(node.rawValue)]
            return SeenLeader(identity: "\(node)", address: (address.host, address.port), name: "\(node)")
        }
        guard let findLeaders else { return nil }
        if let lookNanoseconds, !command.contains(Self.leaderName) {
            return StoppableWork.result(within: .milliseconds(50) + 3 * lookNanoseconds, of: findLeaders)?.first
        }
        let start = MonotonicClock.now()
        defer { lookNanoseconds = lookNanoseconds ?? MonotonicClock.now() - start }
        return findLeaders().first
    }

    /// A server that a command starts would otherwise hold the pipes and locks of coordbench's caller for as long as it runs.
    private static func withholdInheritedDescriptors() {
        let open = (try? FileManager.default.contentsOfDirectory(atPath: "/proc/self/fd")) ?? []
        for descriptor in open.compactMap({ Int32($0) }) where descriptor > STDERR_FILENO {
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        }
    }

    /// The node in `$COORDBENCH_STRUCK`; nil for running servers.
    var struckNode: NodeID? { cluster == nil ? nil : struck.flatMap { UInt32($0.identity) }.map { NodeID($0) } }

    /// When each command has ended, by its position.
    var endTimes: [Int: UInt64] { ends.all }

    var isInterrupted: Bool { interruption.isRequested }

    /// Names the commands that go on after the trial; nil if all have ended.
    var noticeOfRunningCommands: String? {
        guard cluster == nil, !running.isEmpty else { return nil }
        let numbers = running.sorted().map(String.init).listed()
        return "the drill goes on as process \(numbers), which may still stop or start a server"
    }

    /// Whether a command still runs.
    var isBusy: Bool { running.contains { ending(of: $0)?.si_signo == 0 } }

    /// Whether a command has ended, and not with success.
    var hasFailure: Bool {
        running.compactMap(ending).contains { $0.si_signo != 0 && $0._sifields._sigchld.si_status != 0 }
    }

    /// It has no signal while the process runs. The process keeps its status for ``failure(of:)``.
    private func ending(of process: pid_t) -> siginfo_t? {
        var facts = siginfo_t()
        return waitid(P_PID, id_t(process), &facts, WEXITED | WNOHANG | WNOWAIT) == 0 ? facts : nil
    }

    /// Waits for a command, and says why it has failed; nil if it has succeeded.
    func failure(of number: Int) -> String? {
        let end = deadline ?? MonotonicClock.now() + Self.patience
        deadline = end
        var (status, isTold) = (Int32(0), false)
        while waitpid(processes[number], &status, WNOHANG) == 0 {
            hasOutlastedWindow = true
            // It has struck, and the trial has no verdict anyway.
            guard !interruption.isRequested else { return nil }
            guard MonotonicClock.now() < end else {
                return "it hadn't ended, and goes on as process \(processes[number])"
            }
            if !isTold { interruption.report("waiting for command \(number + 1) of the drill to end") }
            isTold = true
            Pause.milliseconds(20)
        }
        running.remove(processes[number])
        return status == 0 ? nil : "it " + Self.words(ofStatus: status, output: output(of: number))
    }

    /// Says how a command has ended, with the last line in the file of its output.
    static func words(ofStatus status: Int32, output: String) -> String {
        let last = ProcessGroup.lastLines(of: output).split(separator: "\n").last
        let said = last.map { ": \(KnownSecrets.masked(Printable.line(String($0.trimmed.prefix(200)))))" } ?? ""
        return "ended \(ProcessGroup.words(of: status))\(said)"
    }

    /// Says that a drill has ended between two of its commands, which may have left a server down; otherwise nil.
    func warning(about faults: [FaultRecord]) -> String? {
        guard let last = faults.lastIndex(where: { $0.failure == nil || $0.wasReached == false }),
            let next = faults.dropFirst(last + 1).first.flatMap({ TimedFault.command(in: $0.fault) })
        else { return nil }
        let values = (struck?.variables(named: Self.struckName) ?? [:]).filter { Self.words(in: next).contains($0.key) }
        let known = values.map { "$\($0) is \(Printable.line($1))" }.sorted().listed()
        return "the drill ended early, so see to your servers; its next command was: \(next)"
            + (values.isEmpty ? "" : " (\(known))")
    }
}

/// Notes when processes end. They keep their status.
private final class EndTimes: Sendable {
    private let times = Mutex<[Int: UInt64]>([:])

    var all: [Int: UInt64] { times.withLock { $0 } }

    func watch(_ process: pid_t, as number: Int) {
        Thread.detachNewThread { [self] in
            var facts = siginfo_t()
            while waitid(P_PID, id_t(process), &facts, WEXITED | WNOWAIT) != 0, errno == EINTR {}
            times.withLock { $0[number] = MonotonicClock.now() }
        }
    }
}

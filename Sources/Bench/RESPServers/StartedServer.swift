import Deployments
import Glibc
import LoadGeneration
import LoopbackRuntime
import Measurement
import RESP
import Records
import Synchronization

/// A server that was started by a user's command, for one trial.
final class StartedServer {
    let address: SocketAddress
    private let command: ServerCommand
    private let output: String
    private let group: ProcessGroup

    /// The ports of this process's servers, which may not listen yet.
    private static let ports = Mutex<Set<UInt16>>([])
    /// How long a server may take to end before it is killed.
    private static let stopNanoseconds: UInt64 = 5_000_000_000

    /// Starts the command and waits until the server answers.
    ///
    /// - Parameter folder: a new folder for the server's data and output, which the caller removes.
    init(_ command: ServerCommand, in folder: String, interruption: Interruption) throws {
        self.command = command
        try AtomicFile.makeFolder("\(folder)/data")
        let folder = Self.absolute(folder)
        output = "\(folder)/output"
        address = try Self.freeAddress()
        group = try ProcessGroup(
            command.text, in: command.folder, output: output,
            environment: ["HOST": address.host, "PORT": "\(address.port)", "DATA": "\(folder)/data"])
        // From here on a throw runs `deinit`, which ends the processes.
        try waitUntilReady(Patience(nanoseconds: command.startNanoseconds) { interruption.isRequested })
    }

    deinit {
        stop()
        Self.ports.withLock { _ = $0.remove(address.port) }
    }

    private static func absolute(_ path: String) -> String {
        guard let real = realpath(path, nil) else { return path }
        defer { free(real) }
        return String(cString: real)
    }

    private static func freeAddress() throws(RuntimeError) -> SocketAddress {
        while true {
            let address = try Socket.freeAddress()
            if ports.withLock({ $0.insert(address.port).inserted }) { return address }
        }
    }

    private func waitUntilReady(_ patience: Patience) throws(ServerCommandError) {
        var trouble = "didn't listen on $PORT (\(address))"
        while !patience.isOver {
            try checkRunning("before it answered")
            if let connection = try? ControlConnection(to: address, patience: patience) {
                switch Result(catching: { try connection.ask(["PING"]) }) {
                case .success(.error(let line)) where line.text.hasPrefix("LOADING"): trouble = "hadn't loaded its data"
                case .success(.error(let line)) where line.text.hasPrefix("NOAUTH"):
                    throw failure("wants a password (NOAUTH); start it without one")
                // Any other answer will do, since a server needn't know PING.
                case .success: return try checkRunning("when it had started")
                case .failure: trouble = "listened, but didn't answer in the Redis protocol"
                }
            }
            Pause.milliseconds(10)
        }
        throw failure(
            "\(trouble) within \(Quantity.describe(nanoseconds: command.startNanoseconds)); correct its command, or "
                + "raise start-timeout")
    }

    /// - Parameter moment: when the command must have ended if it has.
    func checkRunning(_ moment: String) throws(ServerCommandError) {
        guard let status = group.status else { return }
        let how = ProcessGroup.words(of: status)
        throw failure("ended \(how)" + (status == 0 ? "; it must stay in the foreground" : " \(moment)"))
    }

    func stop() { group.end(withinNanoseconds: Self.stopNanoseconds) }

    func failure(_ reason: String) -> ServerCommandError {
        let full = FullDisk.words(about: output).map { "\n  \($0)" } ?? ""
        return ServerCommandError(
            command: command, reason: reason + full, output: ProcessGroup.lastLines(of: output, command: command.text))
    }
}

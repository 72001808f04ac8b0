import ArgumentParser
import Harness
import LoadGeneration
import Records
import UserText

/// `coordbench clean`
struct CleanCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "clean",
        abstract: "Finds and removes what killed runs left on servers.",
        discussion: """
            Lists the keys, nodes, tables and prepared transactions that earlier runs have left on etcd, ZooKeeper, \
            Consul, PostgreSQL or Redis. It changes nothing without --remove.

              coordbench clean --connect etcd://10.0.0.1:2379
              coordbench clean --connect postgresql://ann@db/shop --remove
              coordbench clean --connect 10.0.0.5:6379 --key-prefix bench: --remove

            The data of a run that shows a sign of life within \(Sweep.watchSeconds) s is kept. So is a prefix with \
            any name that a load doesn't make.

            Exit codes: 0 done; 64 invalid usage; 69 a server can't be reached or refuses.
            """)

    @Argument(help: "The system, if the address has no scheme that names it.")
    var system: String?

    @Option(help: ArgumentHelp("The servers, as the run had them.", valueName: "address"))
    var connect: [String] = []

    @Option(help: ArgumentHelp("The run's --key-prefix, if it had one.", valueName: "text"))
    var keyPrefix: String?

    @Flag(help: "Remove what was found.")
    var remove = false

    func validate() throws {
        guard connect.isEmpty else { return }
        throw ValidationError("Name the servers, as in 'coordbench clean --connect etcd://127.0.0.1:2379'.")
    }

    func run() throws {
        let servers = try RunningServers(system: system, connect: connect, keyPrefix: keyPrefix)
        // Ctrl-C may end the process at any point, since the next call finds the rest.
        let interruption = Interruption()
        interruption.onReport { Terminal.note($0) }
        let sweep = try Sweep(
            servers.trial, catalogue: .offered, passwords: servers.passwords, interruption: interruption)
        let findings = try sweep.findings {
            Terminal.note("watching for \(Sweep.watchSeconds) s whether these runs are still going")
        }
        guard !findings.isEmpty else {
            try sweep.checkComplete()
            let place = keyPrefix.map { "'\($0)'" } ?? "the default prefix; if the run had a --key-prefix, give it too"
            return try Terminal.write("nothing was left under \(place)")
        }
        var failure: (any Error)?
        let rows = findings.map { finding -> [String] in
            do {
                return Self.row(finding, isRemoved: try remove && sweep.remove(finding))
            } catch {
                failure = failure ?? error
                return Self.row(finding, isRemoved: false)
            }
        }
        try Terminal.write(TextTable(header: ["prefix", "holds", "state"], rows: rows).text)
        if let failure { throw failure }
        if !remove, findings.contains(where: { if case .abandoned = $0.state { true } else { false } }) {
            Terminal.note("nothing was changed; add --remove to remove what was left")
        }
        try sweep.checkComplete()
    }

    private static func row(_ finding: Sweep.Finding, isRemoved: Bool) -> [String] {
        let counts = finding.leftover.counts.sorted { $0.key < $1.key }.map {
            "\($1) \($1 == 1 ? String($0.dropLast()) : $0)"
        }
        let state =
            switch finding.state {
            case .abandoned: isRemoved ? "removed" : "left by a run"
            case .running: "kept: its run is still going"
            case .foreign(let name): "kept: no load makes \(Printable.line(String(name.prefix(120))))"
            }
        return [finding.leftover.prefix, counts.joined(separator: ", "), state]
    }
}

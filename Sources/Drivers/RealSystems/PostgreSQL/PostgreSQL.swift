import Glibc
import ProtocolKit
import Records
import UserText

/// PostgreSQL. Its members are independent servers.
struct PostgreSQL: Product {
    static let name = "postgresql"
    static let oldestVersion = [10]
    static let schemes = ["postgresql", "postgres"]
    static let durabilities = [Durability.synced, .buffered]
    static let largestValueBytes = 8 << 20
    /// The user and group `nobody`, as which the server runs for root.
    private static let nobody: UInt32 = 65_534

    let ports = [PortUse.clients]
    let schema: PostgreSQLServers.Schema
    let allowance: PostgreSQLAllowance
    private let chosenProgram: String?

    init(_ options: inout OptionReader, schema: PostgreSQLServers.Schema) {
        self.schema = schema
        chosenProgram = ServerProgram.option(&options)
        allowance = schema == .locks ? PostgreSQLAllowance() : PostgreSQLAllowance(&options)
    }

    func hasLeader(among members: Int) -> Bool { false }

    func defence(among members: Int) -> Defence { .password }

    func requireLibraries() throws { try Library.libPQ.require() }

    func program(for plan: PlannedTrial) throws -> String {
        let versions = AtomicFile.names(in: "/usr/lib/postgresql").compactMap { Int($0) }.sorted(by: >)
        return try ServerProgram.find(
            "postgres", chosen: chosenProgram, folders: versions.map { "/usr/lib/postgresql/\($0)/bin" },
            installation: "apt-get install postgresql")
    }

    func settings(in layout: Layout) -> [String] {
        // A connection that a client has given up may linger beside its new one.
        let connections = 2 * layout.connections + 20
        return ["fsync=\(layout.durability == .synced ? "on" : "off")", "max_connections=\(connections)"]
            + (schema == .accounts ? ["max_prepared_transactions=\(connections)"] : [])
            // By default each deadlock would stop its transactions for a second.
            + (schema == .lists ? ["deadlock_timeout=10ms"] : [])
    }

    func launch(_ member: Int, in layout: Layout) -> Launch {
        // The server refuses to run as root, and `nobody` may not be allowed into the folders above its own. So it gets
        // its folder as an open descriptor.
        let (isRoot, folder) = (geteuid() == 0, "/proc/self/fd/8")
        let user = isRoot ? ["setpriv", "--reuid=\(Self.nobody)", "--regid=\(Self.nobody)", "--clear-groups"] : []
        let creation = [
            "\(layout.program[..<(layout.program.lastIndex(of: "/") ?? layout.program.endIndex)])/initdb",
            "--pgdata=\(folder)/data", "--username=coordbench", "--pwfile=\(folder)/password", "--auth=md5",
            "--locale=C", "--encoding=UTF8", "--no-sync",
        ]
        let own = [
            "listen_addresses=\(layout.hosts[member])", "port=\(layout.ports[member][0])", "unix_socket_directories=",
            "dynamic_shared_memory_type=mmap", "hba_file=\(folder)/clients",
        ]
        let server = [layout.program, "-D", "\(folder)/data"] + (own + settings(in: layout)).flatMap { ["-c", $0] }
        let command = """
            exec 8<. && cd / || exit
            [ -d \(folder)/data ] || \(ShellText.text(of: user + creation)) >/dev/null || exit
            exec \(ShellText.text(of: user + server))
            """
        return Launch(
            commands: [command], files: ["password": layout.secret + "\n", "clients": "host all all 0.0.0.0/0 md5\n"],
            owner: isRoot ? (Self.nobody, Self.nobody) : nil, stopSignal: SIGQUIT)
    }

    func servers(in layout: Layout, for plan: PlannedTrial, tls: TLSContext?) -> PostgreSQLServers {
        let parameters = zip(layout.endpoints().map(\.host), layout.ports).map {
            [
                "host": $0, "hostaddr": $0, "port": "\($1[0])", "user": "coordbench",
                "password": layout.secret, "dbname": "postgres", "sslmode": "disable", "gssencmode": "disable",
                "options": " ",
            ]
        }
        return PostgreSQLServers(layout.endpoints(), parameters, plan, schema: schema)
    }
}

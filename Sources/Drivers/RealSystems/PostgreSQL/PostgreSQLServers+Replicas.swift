import Deployments

// Only the nodes of a system file get marks, so their table goes away with their folders.
extension PostgreSQLServers: ReplicatedServers {
    private var markTable: String { "\"\(tag)marks\"" }

    func write(mark: Int, _ control: Control) throws {
        let statements =
            Self.withoutStandbys
            + "CREATE TABLE IF NOT EXISTS \(markTable) (mark int); INSERT INTO \(markTable) VALUES (\(mark))"
        // A standby refuses. A second primary must not get the mark.
        try control.askAny(of: self) { _ = try run(statements, on: $0, control) }
    }

    func read(mark: Int, _ control: Control) -> [ServerPlace: Bool] {
        let query = "SELECT mark FROM \(markTable) WHERE mark = \(mark)"
        var found: [ServerPlace: Bool] = [:]
        for (server, endpoint) in endpoints.enumerated() {
            found[ServerPlace(endpoint)] = (try? run(query, on: server, control)) == ["\(mark)"]
        }
        return found
    }

    func findServers(in layout: Layout, _ control: Control) -> Bool { true }

    /// `pg_stat_replication` doesn't say where a standby listens.
    func followers(of places: [ServerPlace], _ control: Control) -> [ServerPlace] { [] }
}

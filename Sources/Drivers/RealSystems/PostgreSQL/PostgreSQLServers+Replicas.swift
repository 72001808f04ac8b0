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

    func digests(_ control: Control) -> [DataDigest] {
        guard schema == .rows || schema == .lists, endpoints.count > 1 else { return [] }
        return endpoints.enumerated().compactMap { server, endpoint in
            let query = "SELECT concat(count(*), ' ', sum(hashtext(stored::text))) FROM \(table(on: server)) AS stored"
            switch try? attempt(query, on: server, control) {
            case .success(let texts)?: return DataDigest(server: endpoint, text: texts.joined())
            case .failure(let refusal)? where refusal.isMissingTable: return DataDigest(server: endpoint, text: "")
            default: return nil
            }
        }
    }

    /// `pg_stat_replication` doesn't say where a standby listens.
    func followers(of places: [ServerPlace], _ control: Control) -> [ServerPlace] { [] }

    func findServers(in layout: Layout, _ control: Control) -> Bool { true }
}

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
        return endpoints.indices.compactMap { digest(on: $0, control) }
    }

    private func digest(on server: Int, _ control: Control) -> DataDigest? {
        let endpoint = endpoints[server]
        let longDelay =
            "SELECT 1 FROM pg_settings WHERE name = 'recovery_min_apply_delay' AND setting::int > 30000 "
            + "AND pg_is_in_recovery()"
        switch outcome(of: longDelay, on: server, control) {
        case .failure(let failure): return DataDigest(server: endpoint, failure: failure)
        case .success(.success(let rows)) where !rows.isEmpty:
            return DataDigest(server: endpoint, refusal: "its recovery_min_apply_delay is above 30 s")
        case .success: break
        }
        // The text of a row depends on that setting.
        let query =
            "SET LOCAL bytea_output = hex; "
            + "SELECT concat(count(*), ' ', sum(hashtext(stored::text))) FROM \(table(on: server)) AS stored"
        switch outcome(of: query, on: server, control) {
        case .success(.success(let texts)): return DataDigest(server: endpoint, text: texts.joined())
        case .success(.failure(let refusal)):
            return DataDigest(server: endpoint, refusal: refusal.isMissingTable ? nil : refusal.text)
        case .failure(let failure): return DataDigest(server: endpoint, refusal: failure.text)
        }
    }

    /// `pg_stat_replication` doesn't say where a standby listens.
    func followers(of places: [ServerPlace], _ control: Control) -> [ServerPlace] { [] }

    func findServers(in layout: Layout, _ control: Control) -> Bool { true }
}

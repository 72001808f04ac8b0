// What the primary and each standby has of the load's data.
extension PostgreSQLServers {
    /// PgBouncer's words for a server that it can't reach.
    private static let lossesBehindPooler = [
        "server login has been failing", "pgbouncer cannot connect", "query_wait_timeout", "client_login_timeout",
        "server conn crashed",
    ]
    private static let longDelayQuery = """
        SELECT 1 FROM pg_settings WHERE name = 'recovery_min_apply_delay' AND setting::int > 30000
        AND pg_is_in_recovery()
        """
    /// The state, the position, and the identity. A user without rights sees no status of a receiver.
    private static let stateQuery = """
        SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'primary' WHEN pg_is_wal_replay_paused() THEN 'paused'
        WHEN EXISTS (SELECT 1 FROM pg_stat_wal_receiver WHERE coalesce(status, 'streaming') = 'streaming')
        THEN 'following' ELSE 'unlinked' END;
        SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END;
        SELECT extract(epoch FROM pg_postmaster_start_time())
        """
    private static let lapses = ["paused": "had paused its replay", "unlinked": "streamed from no primary"]

    func digests(_ control: Control) -> [DataDigest] {
        guard schema != .accounts, endpoints.count > 1 else { return [] }
        return endpoints.indices.compactMap { digest(on: $0, control) }.filter { digest in
            !Self.lossesBehindPooler.contains { digest.refusal?.contains($0) == true }
        }
    }

    /// Nil if the server is down.
    private func digest(on server: Int, _ control: Control) -> DataDigest? {
        let endpoint = endpoints[server]
        var isDelayed = false
        switch outcome(of: Self.longDelayQuery, on: server, control) {
        case .failure(let failure): return DataDigest(server: endpoint, failure: failure)
        case .success(.success(let rows)): isDelayed = !rows.isEmpty
        case .success: break
        }
        var digest = schema == .locks || isDelayed ? DataDigest(server: endpoint) : digestOfTable(on: server, control)
        if isDelayed { digest.delay = "its recovery_min_apply_delay is above 30 s" }
        guard let answers = try? run(Self.stateQuery, on: server, control), answers.count == 3 else { return digest }
        digest.hasToldRole = true
        digest.lapse = Self.lapses[answers[0]]
        digest.position = answers[1]
        if answers[0] == "primary" { digest.identityOfPrimary = answers[2] }
        return digest
    }

    private func digestOfTable(on server: Int, _ control: Control) -> DataDigest {
        let endpoint = endpoints[server]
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
}

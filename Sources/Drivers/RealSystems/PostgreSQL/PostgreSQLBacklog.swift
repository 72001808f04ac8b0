import Health
import Records

/// The work that piles up on one server: log for slots and for the archive, prepared transactions, and commits.
struct PostgreSQLBacklog {
    private typealias Facts = PostgreSQLFacts

    static let archiveListing = "pg_ls_archive_statusdir"

    let name: String
    let isStandby: Bool
    let facts: PostgreSQLFacts

    static func query(listsArchive: Bool) -> String {
        let position = "CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END"
        let archives =
            "current_setting('archive_mode') <> 'off' AND (NOT pg_is_in_recovery() OR current_setting('archive_mode') = 'always')"
        let waiting = Facts.query(
            "unarchived", "count(*)", "min(name)", "min(modification) < now() - interval '5 min'",
            rest: "FROM \(archiveListing)() WHERE name LIKE '%.ready'")
        return [
            // Older versions have no wal_status.
            Facts.query(
                "slot", "slot_name", "active", "to_jsonb(s) ->> 'wal_status'", "\(position) - restart_lsn",
                "restart_lsn",
                rest: "FROM pg_replication_slots s ORDER BY restart_lsn NULLS FIRST LIMIT 256"),
            Facts.query("max_wal_size", "pg_size_bytes(current_setting('max_wal_size'))"),
            Facts.query(
                "archiver", "last_failed_time > coalesce(last_archived_time, '-infinity')", "last_failed_wal",
                "last_archived_wal", rest: "FROM pg_stat_archiver WHERE \(archives)"),
            listsArchive ? waiting : "",
            Facts.query(
                "prepared", "replace(gid, chr(9), ' ')", "extract(epoch FROM now() - prepared)",
                rest: "FROM pg_prepared_xacts WHERE NOT pg_is_in_recovery() ORDER BY prepared LIMIT 1"),
            // A prepared transaction blocks as process 0. Reading the locks holds up other sessions for a moment.
            Facts.query(
                "blocked", "count(*)",
                rest:
                    "FROM (SELECT pid FROM pg_locks WHERE NOT granted AND EXISTS (SELECT FROM pg_prepared_xacts) LIMIT 20) w "
                    + "WHERE 0 = ANY (pg_blocking_pids(pid))"),
            Facts.query(
                "unconfirmed", "concat(pid, ' ', query_start)",
                rest: "FROM pg_stat_activity WHERE wait_event = 'SyncRep' ORDER BY query_start LIMIT 1"),
            Facts.query("paused", "pg_is_wal_replay_paused()", rest: "WHERE pg_is_in_recovery()"),
        ].joined()
    }

    var findings: [HealthFinding] {
        (facts.rows("slot", fields: 5).map(slot) + [archive, prepared, unconfirmed, paused]).compactMap(\.self)
    }

    private func slot(_ row: [String]) -> HealthFinding? {
        let title = "the slot \(row[0]) on \(name)"
        let source = "PostgreSQL's manual, replication slots"
        if ["lost", "unreserved"].contains(row[2]) {
            return HealthFinding(
                .warning, .space,
                "\(title) \(row[2] == "lost" ? "has lost" : "is about to lose") log that its reader needs",
                advice: "Rebuild its standby or subscriber, and raise max_slot_wal_keep_size.", source: source)
        }
        guard let held = UInt64(row[3]) else { return nil }
        let isRead = row[1] == "true"
        let finding = HealthFinding(
            .warning, .space,
            (isRead ? "the reader of \(title) doesn't advance" : "nothing reads \(title)")
                + ", so its log fills the disk: \(Quantity.describe(bytes: Double(held))) so far",
            advice: "Bring its reader back, or drop the slot.", source: source)
        guard isRead || isStandby else { return finding }
        // A failover manager keeps a standby's slots current without reading them.
        return held > facts["max_wal_size"].flatMap { UInt64($0) } ?? .max ? finding.ifLasting(title + row[4]) : nil
    }

    private var archive: HealthFinding? {
        guard let row = facts.rows("archiver", fields: 3).first else { return nil }
        let advice = "Read the server's log, and repair archive_command."
        if row[0] == "true" {
            return HealthFinding(
                .warning, .archive, "\(name) can't archive \(row[1]), so its log fills the disk", advice: advice)
        }
        // A command that hangs or isn't found counts no failure.
        guard let waiting = facts.rows("unarchived", fields: 3).first else {
            return HealthFinding(
                .unknown, .archive, "this login doesn't see the files that wait", advice: "Grant it pg_monitor.")
        }
        let backlog = HealthFinding(
            .warning, .archive, "the archive of \(name) is behind by \(waiting[0]) of its files", advice: advice,
            source: "5 min, or 3 files and no progress, \(HealthRules.own)")
        if waiting[2] == "true" { return backlog }
        if Int(waiting[0]) ?? 0 >= 3 { return backlog.ifLasting(name + waiting[1]) }
        return row[2].isEmpty
            ? HealthFinding(.unknown, .archive, "\(name) has archived nothing yet")
            : HealthFinding(.ok, .archive, "\(name) has archived its log up to \(row[2])")
    }

    private var prepared: HealthFinding? {
        guard let row = facts.rows("prepared", fields: 2).first, let seconds = Double(row[1]) else { return nil }
        let blocks = facts["blocked"] != "0"
        guard seconds >= (blocks ? 5 : 300) else { return nil }
        let age = Quantity.describe(nanoseconds: (seconds.rounded() * 1e9).whole)
        return HealthFinding(
            .warning, .prepared,
            (blocks ? "sessions wait for a prepared transaction" : "a prepared transaction holds back VACUUM")
                + "; the oldest is '\(row[0])', from \(age) ago",
            advice: "Ask its coordinator for the outcome, then run COMMIT PREPARED or ROLLBACK PREPARED.",
            source: "\(blocks ? "5 s" : "5 min"), \(HealthRules.own)")
    }

    private var unconfirmed: HealthFinding? {
        facts["unconfirmed"].map {
            HealthFinding(
                .failure, .writes, "a commit on \(name) has waited for a standby throughout the check",
                advice: "Check the synchronous standbys, their disks and their links."
            ).ifLasting("commit \($0)")
        }
    }

    private var paused: HealthFinding? {
        guard facts["paused"] == "true" else { return nil }
        return HealthFinding(
            .warning, .lag, "\(name) has paused its replay",
            advice: "Read its log for the cause. If a setting is too low, resuming shuts it down.")
    }
}

import Records

/// The disk space that a running server can't give back while a load writes. SQL doesn't tell how much is free.
struct PostgreSQLGrowth {
    /// The load's table, with the old rows that `VACUUM` hasn't removed.
    var tableBytes = 0
    /// The log that the slowest replication slot holds back.
    var slotBytes = 0
    /// `max_slot_wal_keep_size`, beyond which the server gives a slot up; negative without a limit.
    var slotLimitBytes = -1
    /// The log that waits for an archiver that fails.
    var unarchivedBytes = 0

    static func query(table: String) -> String {
        // The name of a segment has 8 digits each for the timeline, the upper half of its position, and its number.
        let part = { (start: Int) in "('x' || substr(last_failed_wal, \(start), 8))::bit(32)::bigint" }
        let segment = "\(part(9)) * 4294967296 + \(part(17)) * pg_size_bytes(current_setting('wal_segment_size'))"
        let amounts = [
            "pg_total_relation_size(to_regclass('\(table.replacing("'", with: "''"))'))",
            "SELECT max(pg_current_wal_lsn() - restart_lsn) FROM pg_replication_slots",
            "pg_size_bytes(coalesce(current_setting('max_slot_wal_keep_size', true), '-1'))",
            """
            SELECT pg_current_wal_lsn() - '0/0' - (\(segment)) FROM pg_stat_archiver
            WHERE last_failed_time > coalesce(last_archived_time, '-infinity') AND last_failed_wal ~ '^[0-9A-F]{24}'
                AND current_setting('archive_mode') <> 'off'
            """,
        ]
        return amounts.map { "SELECT coalesce((\($0)), 0)::bigint AS bytes;" }.joined()
    }

    /// Why no more must be written; nil if the load may go on.
    func objection(limitBytes: Int) -> String? {
        let size = { (bytes: Int) in Quantity.describe(bytes: Double(bytes)) }
        let option = "raise the system's option max-growth-mib if the disk has room"
        if slotLimitBytes >= 0, slotBytes > slotLimitBytes / 2 {
            return "a replication slot holds back \(size(slotBytes)) of log, and would be lost at "
                + "max_slot_wal_keep_size (\(size(slotLimitBytes))); let its consumer catch up, or lower --rate"
        }
        if slotBytes > limitBytes {
            return "a replication slot holds back \(size(slotBytes)) of log; let its consumer catch up, or \(option)"
        }
        if unarchivedBytes > limitBytes {
            return "its archiver fails, and holds back \(size(unarchivedBytes)) of log; mend it, or \(option)"
        }
        guard tableBytes > limitBytes else { return nil }
        return "the load's table has grown to \(size(tableBytes)); lower --duration, --key-count or --value-size, or "
            + option
    }
}

extension PostgreSQLGrowth {
    /// Reads the answers to ``query(table:)``.
    init?(_ answers: [String]) {
        let numbers = answers.compactMap { Int($0) }
        guard numbers.count == 4 else { return nil }
        self.init(
            tableBytes: numbers[0], slotBytes: numbers[1], slotLimitBytes: numbers[2], unarchivedBytes: numbers[3])
    }
}

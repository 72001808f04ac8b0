/// A feature of a running server through which the load's table would harm others. A load is refused for it before
/// anything is created.
struct PostgreSQLSideEffect {
    /// Selects the names of the objects that cause it.
    let query: String
    /// The reason for the refusal, and the way around it.
    let explain: (_ names: String) -> String

    /// - Parameters:
    ///   - namespace: the OID of the schema that gets the table.
    ///   - version: the server's `server_version_num`.
    ///   - prepares: whether the load prepares transactions.
    static func all(namespace: Int, version: Int, prepares: Bool, _ allowance: PostgreSQLAllowance) -> [Self] {
        var all = [publicationOfAll, missingStandbys]
        if version >= 150_000 { all.append(publication(of: namespace)) }
        if !allowance.firesEventTriggers { all.append(eventTriggers) }
        if !allowance.feedsLogicalSlots {
            all.append(slotsOfAllTables)
            if prepares, version >= 140_000 { all.append(twoPhaseSlots) }
        }
        return all
    }

    private static let subscribers = "would take in the load's table, and a subscriber that lacks it would stop"

    private static var publicationOfAll: Self {
        Self(query: "SELECT pubname FROM pg_publication WHERE puballtables") {
            "a publication FOR ALL TABLES (\($0)) \(subscribers); use another database"
        }
    }

    private static func publication(of namespace: Int) -> Self {
        let query = """
            SELECT pubname FROM pg_publication
            WHERE oid IN (SELECT pnpubid FROM pg_publication_namespace WHERE pnnspid = \(namespace))
            """
        return Self(query: query) {
            "a publication FOR TABLES IN SCHEMA (\($0)) \(subscribers); use another database, or a search_path that "
                + "begins with another schema"
        }
    }

    /// Extensions replicate DDL with these, or add each new table to a replication set.
    private static var eventTriggers: Self {
        let query = """
            SELECT evtname FROM pg_event_trigger
            WHERE evtenabled <> 'D' AND evtevent IN ('ddl_command_start', 'ddl_command_end', 'sql_drop')
                AND (evttags IS NULL OR evttags && ARRAY['CREATE TABLE', 'DROP TABLE'])
            """
        return Self(query: query) {
            "the load's table would fire an event trigger (\($0)), which may replicate it; use another database, or "
                + "the system's option event-triggers=on if the trigger is harmless"
        }
    }

    /// Only `pgoutput` is limited to publications. The filters of other plugins are in their consumers.
    private static var slotsOfAllTables: Self {
        Self(query: "SELECT slot_name || ' with ' || plugin \(slots) AND plugin <> 'pgoutput'") {
            "a logical slot (\($0)) may pass the load's rows to its consumer; use another database, or the system's "
                + "option logical-slots=on if the consumer ignores unknown tables"
        }
    }

    /// A subscriber repeats each prepared transaction, even one without published changes.
    private static var twoPhaseSlots: Self {
        Self(query: "SELECT slot_name \(slots) AND two_phase") {
            "a logical slot with two_phase (\($0)) would pass on the load's prepared transactions; use another "
                + "database, or the system's option logical-slots=on if its consumer has room for them"
        }
    }

    private static let slots = "FROM pg_replication_slots WHERE database = current_database()"

    /// The commit of the table would wait, and take effect after the run. An ordinary role sees no `sync_state`.
    private static var missingStandbys: Self {
        let query = """
            SELECT names FROM current_setting('synchronous_standby_names') AS names
            WHERE names <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local')
                AND coalesce(substring(names FROM '([0-9]+) *[(]')::int, 1) > (
                    SELECT count(*) FROM pg_stat_replication WHERE coalesce(sync_state, 'sync') IN ('sync', 'quorum'))
            """
        return Self(query: query) {
            "too few of its synchronous standbys (\($0)) are connected, so every commit would wait; start them first"
        }
    }
}

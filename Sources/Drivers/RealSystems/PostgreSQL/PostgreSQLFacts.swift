import Foundation

/// The rows of ``PostgreSQLInspector``'s queries. Each is a kind and its fields, with tabs between them.
struct PostgreSQLFacts: Sendable {
    private let rows: [[String]]

    init(_ texts: [String]) {
        rows = texts.map { $0.split(separator: "\t", omittingEmptySubsequences: false).map(String.init) }
    }

    /// The rows of a kind that have this many fields. A field that the role may not see is empty.
    func rows(_ kind: String, fields: Int) -> [[String]] {
        rows.filter { $0.first == kind && $0.count == fields + 1 }.map { Array($0.dropFirst()) }
    }

    subscript(kind: String) -> String? { rows(kind, fields: 1).first?[0] }

    /// The query for rows of a kind.
    static func query(_ kind: String, _ fields: String..., rest: String = "") -> String {
        "SELECT concat_ws(chr(9), '\(kind)', \(fields.map { "coalesce((\($0))::text, '')" }.joined(separator: ", "))) \(rest);"
    }

    var isStandby: Bool { self["standby"] == "true" }
    /// The name, the state, the kind of replication and the replayed position of each standby that it feeds.
    /// An archiver, such as pg_receivewal, replays nothing and is no standby.
    var standbys: [[String]] {
        rows("feeds", fields: 4).filter { $0[1] != "startup" && ($0[1] != "streaming" || !$0[3].isEmpty) }
    }

    /// The number of standbys for which a commit waits.
    var awaitedStandbys: Int {
        guard let names = self["synchronous_standby_names"], !names.isEmpty,
            !["off", "local"].contains(self["synchronous_commit"])
        else { return 0 }
        return names.contains("(") ? Int(names.prefix { $0 != "(" }.filter(\.isNumber).prefix(4)) ?? 1 : 1
    }

    /// The number of its senders that `synchronous_standby_names` names. Every role sees their names.
    var namedSenders: Int {
        let setting = self["synchronous_standby_names"]?.lowercased() ?? ""
        let list = setting.contains("(") ? setting.drop { $0 != "(" } : setting[...]
        let names = list.split(separator: ",").map { $0.trimmingCharacters(in: CharacterSet(charactersIn: "() \"")) }
        return rows("sender", fields: 1).count { row in
            names.contains("*") || names.contains(row[0].lowercased()) || setting.contains("\"\(row[0].lowercased())\"")
        }
    }

    /// The query for whether the role may call a function. A refused call would fail the other queries too.
    static func right(to function: String) -> String {
        query(function, "has_function_privilege(to_regprocedure('\(function)()'), 'execute')")
    }
}

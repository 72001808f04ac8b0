import Records

/// The rows that a sentence speaks of together: systems under one load, or one system under several.
struct Contest {
    /// The group and the settings that tell the contest from the others; may be empty.
    let place: String
    let rows: [ResultRow]
    private let table: ResultTable

    init(place: String = "", rows: [ResultRow]) {
        self.place = place
        self.rows = rows
        table = ResultTable(rows)
    }

    /// The contests of the trials without faults, in the order of the plan.
    ///
    /// - Parameter heading: what the sentences stand under. A group of that name isn't named again.
    static func all(of records: [TrialRecord], under heading: String = "") -> [Contest] {
        all(
            among: ResultRow.all(of: records.filter { $0.plan.search == nil && $0.plan.faults.isEmpty }), under: heading
        )
    }

    /// The same from rows that are there already.
    static func all(among rows: [ResultRow], under heading: String = "") -> [Contest] {
        rows.filter { $0.plan.search == nil && $0.plan.faults.isEmpty }.orderedGroups { $0.plan.group }.flatMap {
            group, rows in
            let table = ResultTable(rows)
            let group = group.lowercased() == heading.lowercased() ? "" : group
            return table.parts(by: table.independent).map { part in
                Contest(place: [group, part.title].filter { !$0.isEmpty }.joined(separator: ", "), rows: part.rows)
            }
        }
    }

    /// The trials with faults, grouped by their schedule and by what its first fault hit.
    static func struck(in records: [TrialRecord]) -> [Contest] {
        let rows = ResultRow.all(of: records.filter { $0.plan.search == nil && !$0.plan.faults.isEmpty })
        return rows.orderedGroups { "\($0.plan.group) \($0.plan.family) \($0.plan.faults) \($0.firstFault ?? "")" }
            .map { Contest(rows: $0.members) }
    }

    func rows(meeting condition: Condition?) -> [ResultRow] { rows.filter { condition?.holds($0) ?? true } }

    /// Whether operations come at a given rate, so that only latency can differ.
    var isOpenLoop: Bool { rows.allSatisfy { $0.plan.offeredPerSecond != nil } }

    /// The figure that says how fast a row is.
    var speed: Figure { rows.allSatisfy { !$0.plan.subject.hasUsers && !$0.plan.runsThreads } ? .lookup : .throughput }

    // MARK: Words

    /// Makes a sentence of a text about this contest, with the doubts that all its rows share.
    func sentence(_ text: String, startsWithName: Bool = false) -> String {
        let shared = sharedDoubts.joined(separator: ", ")
        let ending = shared.isEmpty ? "." : " (\(rows.count == 2 ? "both" : "all") rows: \(shared))."
        guard place.isEmpty else { return "\(place.capitalisedSentence): \(text)\(ending)" }
        return (startsWithName ? text : text.capitalisedSentence) + ending
    }

    /// A row's name, with whatever sets it apart from the other rows or puts its figures in doubt.
    func label(of row: ResultRow, withPromise: Bool = false) -> String {
        name(row, differences(of: row) + (withPromise ? ownPromises(of: row) : []) + ownDoubts(about: row))
    }

    /// The least that tells a row from the others, for a table or a second mention.
    func shortName(of row: ResultRow) -> String { name(row, table.settings(tellingApart: row)) }

    private func name(_ row: ResultRow, _ remarks: [String]) -> String {
        remarks.isEmpty ? row.name : "\(row.name) (\(remarks.uniqued().joined(separator: ", ")))"
    }

    /// The most rows that a list names.
    private static let mostNames = 6

    /// The labels of some rows as a list.
    func names(of rows: [ResultRow]) -> String {
        let more = rows.count - Self.mostNames
        return (rows.prefix(Self.mostNames).map { label(of: $0) } + (more > 0 ? ["\(more) more"] : [])).listed()
    }

    private var sharedDoubts: [String] {
        rows.count > 1 ? rows[0].doubts.filter { doubt in rows.allSatisfy { $0.doubts.contains(doubt) } } : []
    }

    /// The reasons not to take a row's figures at face value, other than those that all rows share.
    ///
    /// Under faults, unserved operations are the finding and no doubt.
    func ownDoubts(about row: ResultRow) -> [String] {
        let served = row.plan.faults.isEmpty ? row.servedWords : nil
        return row.doubts.filter { !sharedDoubts.contains($0) } + (served.map { [$0] } ?? [])
    }

    /// The settings that were varied, and the number of nodes and the storage if they differ.
    private func differences(of row: ResultRow) -> [String] {
        let traits: [(ResultRow) -> String?] = [
            {
                !$0.plan.subject.startsNodes
                    ? nil : $0.plan.nodes == 1 ? "1 node" : "\(HumanUnits.count($0.plan.nodes)) nodes"
            },
            { $0.plan.subject.hasConnections ? $0.records[0].storage.words : nil },
        ]
        let usesTLS = row.records[0].serverSettings?.contains(TrialRecord.tlsSetting) == true
        return table.settings(tellingApart: row) + (usesTLS ? ["with \(TrialRecord.tlsSetting)"] : [])
            + traits.filter { trait in Set(rows.compactMap(trait)).count > 1 }.compactMap { $0(row) }
    }

    /// The parts of a row's promise that another row doesn't make.
    private func ownPromises(of row: ResultRow) -> [String] {
        func parts(_ row: ResultRow) -> [String] {
            row.records[0].promiseParts
        }
        return parts(row).filter { part in !rows.allSatisfy { parts($0).contains(part) } }
    }
}

extension [Contest] {
    /// The contests with the most telling one first: the heaviest load of each group, larger contests first, and then
    /// the others in the order of the plan.
    var byWeight: [Contest] {
        func load(_ place: Int) -> (Int, Double) {
            let plan = self[place].rows[0].plan
            let users = !plan.subject.hasUsers ? plan.nodes : plan.clients * plan.inFlight
            return (plan.durability == .synced ? 1 : 0, plan.offeredPerSecond ?? Double(users))
        }
        let heaviest = [Int](indices).orderedGroups { self[$0].rows[0].plan.group }
            .compactMap { $0.members.max { load($0) < load($1) } }
            .sorted { (self[$0].rows.count, load($0).0, load($0).1) > (self[$1].rows.count, load($1).0, load($1).1) }
        return (heaviest + indices.filter { !heaviest.contains($0) }).map { self[$0] }
    }
}

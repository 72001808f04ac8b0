import Foundation
import Deployments
import LoadGeneration
import ProtocolKit
import Records
import UserText
import Verification

/// Keeps the history of a trial that has shown a defect, and the output and the data of its nodes.
struct EvidenceKeeper {
    private static let mostOperations: UInt64 = 200_000
    /// The lines of each node that the record holds, before the defect and after it.
    private static let shownLines = (before: 60, after: 15, width: 300)

    private let deployment: any Deployment
    private let shelf: EvidenceShelf
    private let files: [MemberFiles]
    private let outputs: NodeOutputs

    init(of deployment: any Deployment, in plan: PlannedTrial, on shelf: EvidenceShelf) {
        self.deployment = deployment
        self.shelf = shelf
        files = deployment.abilities.memberFiles
        outputs = NodeOutputs(files, everyMilliseconds: plan.faults.isEmpty ? 500 : 20)
        guard plan.isUsersOwn else { return }
        // The nodes inherit these, and may print them.
        let secrets = ProcessInfo.processInfo.environment.filter { name, value in
            value.count >= 6
                && (name.hasSuffix("_KEY") || ["PASS", "SECRET", "TOKEN"].contains { name.uppercased().contains($0) })
        }
        KnownSecrets.add(Array(secrets.values), of: plan.variant)
    }

    /// Nil if the trial has no defect, or the shelf is full.
    func evidence(of seen: Observations, under load: TrialLoad) -> EvidenceRecord? {
        guard let defect = seen.defect ?? doubt(in: seen), let folder = shelf.newPath() else { return nil }
        var evidence = EvidenceRecord(of: defect, leaders: seen.leaders)
        evidence.staging = folder
        do {
            try AtomicFile.makeFolder(folder)
            for node in files.indices where files[node].output != nil {
                try keepOutput(of: node, seen, in: folder, &evidence)
            }
        } catch {
            evidence.omissions.append("\(error)")
        }
        // Servers that stay up have lost the load's data by now.
        if seen.servers?.staysUp != true { keepData(in: folder, &evidence) }
        keepHistory(of: load, seen, in: folder, &evidence)
        return evidence
    }

    private func doubt(in seen: Observations) -> Defect? {
        guard shelf.takesDoubts, !seen.isInterrupted else { return nil }
        return seen.doubt.map { Defect(.doubt, $0) }
    }

    private func keepOutput(of node: Int, _ seen: Observations, in folder: String, _ evidence: inout EvidenceRecord)
        throws
    {
        let (lines, isCut) = outputs.lines(of: node)
        let name = "node-\(node).log"
        try AtomicFile.write(lines.map { $0.text + "\n" }.joined(), to: "\(folder)/\(name)")
        evidence.files.append(name)
        if isCut { evidence.omissions.append("\(name): all but its last \(lines.count) lines") }
        let events = seen.history?.verdicts.lazy.compactMap(\.verdict.counterexample).first?.events ?? []
        let moment = events.map { $0.endNanoseconds ?? $0.startNanoseconds }.max() ?? .max
        let place = lines.firstIndex { $0.time > moment } ?? lines.count
        let shown = lines[..<place].suffix(Self.shownLines.before) + lines[place...].prefix(Self.shownLines.after)
        evidence.lines += shown.map { time, text in
            .init(
                node: node, after: Int64(bitPattern: time &- seen.windowStart),
                text: Printable.line(String(text.prefix(Self.shownLines.width)).replacing("\t", with: "    ")))
        }
    }

    /// The nodes stand still meanwhile, so that their files fit together. One that can't be paused is packed as it runs.
    private func keepData(in folder: String, _ evidence: inout EvidenceRecord) {
        let nodes = files.indices.filter { !AtomicFile.names(in: files[$0].data).isEmpty }
        let paused = nodes.map { NodeID(UInt32($0)) }.filter { (try? deployment.apply(.pause($0))) != nil }
        defer { for node in paused { try? deployment.apply(.resume(node)) } }
        for node in nodes {
            let name = "node-\(node)-data.tar.gz"
            evidence.add(
                name,
                unless: DataArchive.write(
                    files[node].data, to: "\(folder)/\(name)", within: DataArchive.mostBytes / nodes.count))
        }
    }

    private func keepHistory(
        of load: TrialLoad, _ seen: Observations, in folder: String, _ evidence: inout EvidenceRecord
    ) {
        guard !seen.isInterrupted else { return evidence.omissions.append("the history: the trial was interrupted") }
        guard load.status().begun <= Self.mostOperations else {
            return evidence.omissions.append(
                "the history: it has more than \(Self.mostOperations) operations; --requests limits them")
        }
        // The page counts from the same time.
        let example = seen.history?.verdicts.lazy.compactMap(\.verdict.counterexample).first
        let origin = (seen.faults.isEmpty ? example?.events.first?.startNanoseconds : nil) ?? seen.windowStart
        evidence.add("history.tsv", unless: listHistory(of: load, since: origin, in: folder))
        evidence.add("history.edn", unless: writeHistory(of: load, to: folder))
    }

    /// - Returns: why the history wasn't listed; nil if it was.
    private func listHistory(of load: TrialLoad, since origin: UInt64, in folder: String) -> String? {
        guard let events = load.events else {
            return "only stores, lock services, banks and transactions have such a file, without MPI"
        }
        do {
            try AtomicFile.write(HistoryListing.text(of: events, origin: origin), to: "\(folder)/history.tsv")
            return nil
        } catch {
            return "\(error)"
        }
    }

    /// - Returns: why the history wasn't written; nil if it was.
    private func writeHistory(of load: TrialLoad, to folder: String) -> String? {
        guard let judge = load.exporter else {
            return "only stores, lock services and transactions have such a file, without MPI"
        }
        if let objection = HistoryExport.objection(of: type(of: judge), toLoadsOf: load.plan) { return objection }
        return HistoryExport.write(judge, to: "\(folder)/history.edn") { _ in }
    }
}

extension EvidenceRecord {
    fileprivate mutating func add(_ name: String, unless reason: String?) {
        if let reason { omissions.append("\(name): \(reason)") } else { files.append(name) }
    }
}

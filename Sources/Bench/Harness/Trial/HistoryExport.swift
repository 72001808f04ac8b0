import Glibc
import InputFiles
import ProtocolKit
import Records
import UserText
import Verification

/// Writes the histories of trials into a folder, as Jepsen's EDN.
package struct HistoryExport: Sendable {
    private static let marker = "; coordbench check "

    let folder: String
    /// Is told the command that checks a file again.
    let onWritten: @Sendable (String) -> Void

    /// Checks that all histories can be written, and makes the folder.
    package init(
        to folder: String, of trials: [PlannedTrial], catalogue: SystemCatalogue,
        onWritten: @escaping @Sendable (String) -> Void
    ) throws {
        (self.folder, self.onWritten) = (folder, onWritten)
        for trial in trials {
            guard let reason = objection(to: trial, try catalogue.resolve(trial).judging) else { continue }
            throw ScenarioError("\(trial.variant): \(reason)", at: .commandLine("--histories"))
        }
        try AtomicFile.makeFolder(folder)
    }

    private func objection(to trial: PlannedTrial, _ judging: Judging?) -> String? {
        guard let judge = judging?.exporter else {
            return "only stores, lock services and transactions have such a history"
        }
        guard trial.isJudged, !trial.runsInSimulator, trial.ranks == nil else {
            return "a history is written only of a judged trial on sockets, without MPI"
        }
        return Self.objection(of: judge, toLoadsOf: trial) ?? obstacle(at: path(of: trial))
    }

    static func objection(of judge: any ExportingJudge.Type, toLoadsOf trial: PlannedTrial) -> String? {
        let loads = [trial.workload] + (0..<trial.clients).map(trial.load(ofClient:))
        return loads.lazy.compactMap(judge.objection).first
    }

    private func path(of trial: PlannedTrial) -> String { "\(folder)/\(ResultsFolder.fileStem(of: trial)).edn" }

    private func obstacle(at path: String) -> String? {
        guard let file = fopen(path, "r") else { return nil }
        defer { fclose(file) }
        var head = [UInt8](repeating: 0, count: Self.marker.utf8.count)
        let isOwn = fread(&head, 1, head.count, file) == head.count && head.elementsEqual(Self.marker.utf8)
        return isOwn ? nil : "\(path) exists, and coordbench didn't write it"
    }

    /// - Returns: why the history wasn't written; nil if it was.
    func write(_ judge: (any ExportingJudge)?, of trial: PlannedTrial) -> String? {
        guard let judge else { return "it outgrew the memory" }
        let path = path(of: trial)
        return obstacle(at: path) ?? Self.write(judge, to: path, onWritten: onWritten)
    }

    /// - Returns: why the history wasn't written; nil if it was.
    static func write(_ judge: any ExportingJudge, to path: String, onWritten: (String) -> Void) -> String? {
        do {
            let history = try judge.jepsenHistory()
            let flags = history.checkFlags.joined(separator: " ")
            try AtomicFile.write(to: path) { sink throws(RecordError) in
                try sink(Array("\(Self.marker)FILE \(flags)\n".utf8))
                var failure: RecordError?
                history.write { piece in
                    do throws(RecordError) { if failure == nil { try sink(piece) } } catch { failure = error }
                }
                if let failure { throw failure }
            }
            onWritten("coordbench check \(ShellText.text(of: [path])) \(flags)")
            return nil
        } catch {
            return (error as? JepsenHistory.TooLarge)?.reason ?? "\(error)"
        }
    }
}

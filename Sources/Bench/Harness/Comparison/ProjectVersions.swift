import Builds
import Foundation
import InputFiles
import LoadGeneration
import Records
import SystemFiles

/// The base and the change of a user's project, whose servers system files describe.
///
/// If one is a revision, both are built and run in temporary copies. So a build that needs more than the repository's
/// files fails for the change too, and doesn't pass as a broken base.
package final class ProjectVersions {
    package struct Version {
        /// Nil for the work tree.
        package let title: String?
        let folder: String
    }

    package let base: Version
    package let change: Version
    /// The folder of the user's own files that the versions' folders stand for.
    private let root: String
    private let copies: RepositoryCopies?
    private let catalogue: SystemCatalogue

    /// - Parameter folder: the folder that a path stands for, or a folder of the repository.
    package init(
        base: BuildSource, change: BuildSource, in folder: String, _ catalogue: SystemCatalogue,
        _ interruption: Interruption
    ) throws {
        let hasRevision = [base, change].contains { if case .revision = $0 { true } else { false } }
        let copies = hasRevision ? try RepositoryCopies(around: folder, interruption) : nil
        let root = Self.resolved(copies?.top ?? folder)
        func version(_ source: BuildSource) throws -> Version {
            if case .path(let path) = source { return Version(title: path, folder: path) }
            guard let copies else { return Version(title: nil, folder: root) }
            guard case .revision(let name) = source else {
                return Version(title: nil, folder: try copies.copyWorkTree())
            }
            let copy = try copies.copy(revision: name)
            return Version(title: "\(source) (\(copy.commit.prefix(8)))", folder: copy.folder)
        }
        self.base = try version(base)
        self.change = try version(change)
        self.root = root
        self.copies = copies
        self.catalogue = catalogue
        for file in catalogue.files?.all ?? [] { try adopt(file) }
    }

    private static func resolved(_ path: String) -> String { URL(fileURLWithPath: path).resolvingSymlinksInPath().path }

    /// A folder's path below the root, with a slash at each end; nil if it lies outside.
    private func relative(_ folder: String) -> Substring? {
        let full = Self.resolved(folder) + "/"
        return full.hasPrefix(root + "/") ? full.dropFirst(root.count) : nil
    }

    /// Lets the change's version stand for a user's file, in every check.
    private func adopt(_ file: SystemFile) throws {
        guard let path = relative(file.folder), AtomicFile.exists(change.folder + path) else { return }
        var own = file
        own.folder = change.folder + path
        if change.title != nil, let other = counterpart(of: file.source, in: change) {
            own = try SystemFile.read(other)
            own.source = file.source
        }
        try catalogue.files?.put(own)
    }

    /// Refuses trials for which both versions would run the same program.
    package func check(_ trials: [PlannedTrial]) throws(ScenarioError) {
        for source in trials.compactMap(\.systemFile).uniqued() {
            guard AtomicFile.exists(source), relative(Self.folder(of: source)) != nil else {
                throw ScenarioError("it is no system file within \(root), so it has no base", at: .commandLine(source))
            }
            let file = try SystemFile.read(source)
            let commands = [file.build, file.start].compactMap(\.self).joined(separator: " ")
            let words = " \(commands) ".replacing("\\ ", with: " ").replacing(/[\s'"=;:]/, with: " ")
            guard words.contains(" \(root)/") || words.contains(" \(root) ") else { continue }
            throw ScenarioError(
                "its commands name \(root), so the base would run the change; use relative paths",
                at: .commandLine(source))
        }
    }

    private static func folder(of source: String) -> String {
        URL(fileURLWithPath: source).deletingLastPathComponent().path
    }

    /// A system file in another version. If the change has renamed or moved it, it is the one that is gone now.
    package func counterpart(of source: String, in version: Version) -> String? {
        guard let path = relative(Self.folder(of: source)) else { return nil }
        let same = version.folder + path + URL(fileURLWithPath: source).lastPathComponent
        if AtomicFile.exists(same) { return same }
        let all = copies == nil ? [] : FileManager.default.subpaths(atPath: version.folder) ?? []
        let gone = all.filter { !AtomicFile.exists("\(root)/\($0)") }.map { "\(version.folder)/\($0)" }.filter(
            SystemFile.describesSystem)
        return gone.count == 1 ? gone[0] : nil
    }

    /// The same trials with a version's own system files, which are built.
    package func trials(_ trials: [PlannedTrial], of version: Version, _ interruption: Interruption) throws
        -> [PlannedTrial]
    {
        guard let title = version.title else { return trials }
        return try trials.map { trial in
            guard let source = trial.systemFile else { return trial }
            var own = trial
            guard let file = counterpart(of: source, in: version) else {
                throw ScenarioError("\(title) has no such file", at: .commandLine(source))
            }
            own.systemFile = file
            // A change to the file's defaults is a part of the change.
            let (now, then) = (try SystemFile.read(source), try SystemFile.read(file))
            guard now.service == then.service else {
                throw ScenarioError("it has another service at \(title)", at: .commandLine(source))
            }
            if trial.nodes == now.nodes { own.nodes = then.nodes }
            if trial.durability == now.durabilities.first {
                own.durability = then.durabilities.first ?? trial.durability
            }
            _ = try catalogue.resolve(own)
            try catalogue.files?.build(for: [own], title: "\(source) at \(title)", interruption)
            return own
        }
    }
}

extension PairedDesign {
    /// Builds a version, and makes it one of the sides.
    package mutating func take(
        _ version: ProjectVersions.Version, of versions: ProjectVersions, as arm: PairedPlace.Arm,
        _ interruption: Interruption
    ) throws {
        let side: WritableKeyPath<Cell, PlannedTrial> = arm == .b ? \.b : \.a
        let trials = try versions.trials(cells.map { $0[keyPath: side] }, of: version, interruption)
        for (place, trial) in trials.enumerated() { cells[place][keyPath: side] = trial }
        let label = version.title ?? "the work tree"
        if arm == .b { b.label = label } else { a.label = label }
    }
}

import Deployments
import Foundation
import LoadGeneration

/// Temporary copies of a user's repository. Its work tree, index and references are only read.
package final class RepositoryCopies {
    /// The top of the work tree.
    package let top: String
    private let scratch: ScratchSpace
    private let interruption: Interruption
    private var count = 0

    /// - Parameter folder: any folder of the repository.
    package init(around folder: String, _ interruption: Interruption) throws(BuildError) {
        self.interruption = interruption
        scratch = try ScratchSpace()
        let found = try ChildProgram.runTool(
            Self.git(in: folder) + ["rev-parse", "--show-toplevel"], interruption: interruption)
        top = found.output.trimmingCharacters(in: .newlines)
        guard found.status == 0 else { throw .noRepository(reason: top) }
    }

    /// A hook's variables would point git at the user's index.
    private static func git(in folder: String, index: String? = nil) -> [String] {
        let variables =
            ["-u", "GIT_DIR", "-u", "GIT_WORK_TREE", "-u", "GIT_INDEX_FILE"]
            + (index.map { ["GIT_INDEX_FILE=\($0)"] } ?? [])
        let settings = ["core.sparseCheckout", "core.splitIndex", "core.fsmonitor", "submodule.recurse"]
        return ["env"] + variables + ["git", "-C", folder] + settings.flatMap { ["-c", "\($0)=false"] }
    }

    /// Returns the folder of a revision's files, and its commit.
    package func copy(revision: String) throws(BuildError) -> (folder: String, commit: String) {
        let question = ["rev-parse", "--verify", "--quiet", "--end-of-options", "\(revision)^{commit}"]
        guard let commit = try? run(Self.git(in: top) + question).trimmingCharacters(in: .newlines) else {
            throw .unknownRevision(
                revision, reason: "fetch it first; in CI, a branch is often known only as origin/NAME")
        }
        let folder = try newFolder()
        try export(commit, of: top, to: folder)
        try redirectLinks(in: folder)
        return (folder, commit)
    }

    /// Returns the folder of the work tree's files as they are now, without those that git ignores.
    package func copyWorkTree() throws(BuildError) -> String {
        let folder = try newFolder()
        let names = try files(in: "")
        // A build tool needs the times of the files, to see that a program among them is out of date.
        let copy = ["env", "-C", top, "cp", "-RP", "--preserve=mode,timestamps", "--parents", "-t", folder, "--"]
        for start in stride(from: 0, to: names.count, by: 200) { try run(copy + names[start...].prefix(200)) }
        try redirectLinks(in: folder)
        return folder
    }

    /// The files of the repository or of a submodule, by their paths from the top.
    private func files(in prefix: String) throws(BuildError) -> [String] {
        let listed = try run(
            Self.git(in: "\(top)/\(prefix)") + ["ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        var names: [String] = []
        for name in Set(listed.split(separator: "\0").map { prefix + $0 }).sorted() {
            var status = stat()
            let path = "\(top)/\(name)"
            guard lstat(path, &status) == 0, !path.hasPrefix(scratch.path) else { continue }
            let isRepository = status.st_mode & S_IFMT == S_IFDIR && Self.isRepository(path)
            names += isRepository ? try files(in: name + "/") : [name]
        }
        return names
    }

    private static func isRepository(_ folder: String) -> Bool {
        FileManager.default.fileExists(atPath: "\(folder)/.git")
    }

    /// An absolute link into the work tree would let the base run the change's files.
    private func redirectLinks(in folder: String) throws(BuildError) {
        for link in try run(["find", folder, "-type", "l", "-lname", "/*", "-print0"]).split(separator: "\0").map(
            String.init)
        {
            let target = URL(fileURLWithPath: link).resolvingSymlinksInPath().path
            if (target + "/").hasPrefix(top + "/") {
                try run(["ln", "-sfn", folder + target.dropFirst(top.count), link])
            }
        }
    }

    /// The paths of all copies are equally long, since a path's length can change a program's speed.
    private func newFolder() throws(BuildError) -> String {
        count += 1
        let folder = "\(scratch.path)/\(count)"
        try run(["mkdir", folder])
        return folder
    }

    /// Writes a commit's files through an index of its own, with the submodules that the user has checked out.
    private func export(_ commit: String, of repository: String, to folder: String) throws(BuildError) {
        let git = Self.git(in: repository, index: "\(scratch.path)/index")
        try run(git + ["read-tree", commit])
        try run(git + ["checkout-index", "--all", "--force", "--prefix=\(folder)/"])
        let present = try submodules(Self.git(in: repository)).map { "\(repository)/\($0.path)" }
        for (path, commit) in try submodules(git) {
            if present.contains("\(repository)/\(path)"), !Self.isRepository("\(repository)/\(path)") { continue }
            // The change may have moved it.
            let source = present.filter(Self.isRepository).first {
                (try? run(Self.git(in: $0) + ["cat-file", "-e", commit])) != nil
            }
            guard let source else {
                throw .unknownRevision(
                    commit, reason: "the submodule \(path) needs it; fetch it, or name a folder with the base")
            }
            try export(commit, of: source, to: "\(folder)/\(path)")
        }
    }

    private func submodules(_ git: [String]) throws(BuildError) -> [(path: String, commit: String)] {
        let lines = try run(git + ["ls-files", "-z", "--stage"]).split(separator: "\0").filter {
            $0.hasPrefix("160000 ")
        }
        return lines.map { line in (String(line.drop { $0 != "\t" }.dropFirst()), String(line.split(separator: " ")[1]))
        }
    }

    /// Whether git knows a file. If git can't say, any file in a repository counts.
    package static func tracks(_ file: String) -> Bool {
        let place = URL(fileURLWithPath: file)
        let question =
            git(in: place.deletingLastPathComponent().path) + [
                "ls-files", "--error-unmatch", "--", place.lastPathComponent,
            ]
        if let status = try? ChildProgram.runTool(question).status, status == 0 || status == 1 { return status == 0 }
        let steps = place.resolvingSymlinksInPath().pathComponents
        return steps.indices.contains { isRepository(steps[...$0].joined(separator: "/")) }
    }

    /// Returns a program's standard output, however long it is.
    @discardableResult
    private func run(_ words: [String]) throws(BuildError) -> String {
        let output = "\(scratch.path)/output"
        let ended = try ChildProgram.runTool(
            ["sh", "-c", #"exec "$@" >"$0""#, output] + words, interruption: interruption)
        if interruption.isRequested { throw .interrupted }
        guard ended.status == 0, let bytes = FileManager.default.contents(atPath: output) else {
            throw .cannotKeep(path: scratch.path, reason: ended.output.trimmingCharacters(in: .newlines))
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

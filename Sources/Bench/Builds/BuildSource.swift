/// Which build of this program runs the nodes of one side of a comparison.
///
/// | text | what it is |
/// |---|---|
/// | `current` | this program |
/// | `git:HEAD~1` | a revision, built in a work tree of its own |
/// | `../other` | a folder with the sources, built in place |
/// | `./coordbench-old` | an executable |
package enum BuildSource: Sendable, Hashable, CustomStringConvertible {
    case current
    /// A revision of the repository in the current folder.
    case revision(String)
    case path(String)

    /// Reads a source; `path:` before a path may be left out.
    ///
    /// - Throws: ``BuildError/unreadable(_:)`` for an empty text.
    package init(parsing text: String) throws(BuildError) {
        func rest(_ prefix: String) -> String { String(text.dropFirst(prefix.count)) }
        if text == "current" {
            self = .current
        } else if text.hasPrefix("git:"), !rest("git:").isEmpty, !rest("git:").hasPrefix("-") {
            self = .revision(rest("git:"))
        } else if text.hasPrefix("path:"), !rest("path:").isEmpty {
            self = .path(rest("path:"))
        } else if !text.isEmpty, !text.hasPrefix("git:"), !text.hasPrefix("path:") {
            self = .path(text)
        } else {
            throw .unreadable(text)
        }
    }

    /// The text that reads back as this source.
    package var description: String {
        switch self {
        case .current: "current"
        case .revision(let revision): "git:\(revision)"
        case .path(let path): path
        }
    }
}

package struct BuiltProgram: Sendable, Hashable {
    package var executable: String
    /// A title for display: `git:HEAD~1 (0123456789ab)`.
    package var title: String
    package var version: String
}

package enum BuildError: Error, Hashable, Sendable, CustomStringConvertible {
    case unreadable(String)
    case missing(path: String)
    /// A path is neither an executable nor a folder with a package.
    case notABuild(path: String)
    case noRepository(reason: String)
    case unknownRevision(String, reason: String)
    /// A required build tool can't be started.
    case toolMissing(String, reason: String)
    case failed(title: String, log: String, lastLines: String)
    /// The build command of a system file has failed.
    case commandFailed(title: String, how: String, lastLines: String)
    case cannotKeep(path: String, reason: String)
    /// The executable runs, but not as a node that this program can drive.
    case incompatible(title: String, reason: String)
    case interrupted

    package var description: String {
        switch self {
        case .unreadable(let text):
            "'\(text)' names no build; write current, git:REVISION, a folder with the sources, or an executable"
        case .missing(let path): "there is no file or folder '\(path)' to take a build from"
        case .notABuild(let path): "'\(path)' is neither an executable file nor a folder with a Package.swift"
        case .noRepository(let reason):
            "git: builds need a repository in the current folder (\(reason)); change to one, or name a folder"
        case .unknownRevision(let revision, let reason):
            "the repository has no revision '\(revision)': \(reason)"
        case .toolMissing(let tool, let reason): "can't start \(tool), which builds need: \(reason)"
        case .failed(let title, let log, let lastLines):
            "\(title) doesn't build; the whole output is in \(log), and its end is:\n\(lastLines)"
        case .commandFailed(let title, let how, let lastLines):
            "the build of \(title) \(how); "
                + (lastLines.isEmpty ? "it printed nothing" : "its last output:\n\(lastLines)")
        case .cannotKeep(let path, let reason): "can't keep a build in '\(path)': \(reason)"
        case .incompatible(let title, let reason): "\(title) can't be compared with this program: \(reason)"
        case .interrupted: "stopped while a build was under way; nothing was measured"
        }
    }
}

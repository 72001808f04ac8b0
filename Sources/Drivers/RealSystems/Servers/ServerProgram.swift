import Deployments
import Glibc
import ProtocolKit
import Records

/// Finds a server's program.
enum ServerProgram {
    /// Declares the option that names another program than the installed one.
    static func option(_ options: inout OptionReader, _ what: String = "the server's program") -> String? {
        options.text("program", or: "installed", "a path", "\(what), such as another version's")
    }

    /// The absolute path of a program.
    ///
    /// - Parameters:
    ///   - chosen: the path that the user gave, of the program or of its folder.
    ///   - folders: where to look after `PATH`.
    ///   - installation: the command that installs it.
    static func find(_ name: String, chosen: String?, folders: [String] = [], installation: String) throws -> String {
        let path = (variable("PATH") ?? "").split(separator: ":").map(String.init)
        guard let chosen else {
            if let found = (path + folders).lazy.compactMap({ executable("\($0)/\(name)") }).first { return found }
            throw DeploymentError("\(name) isn't installed; install it with: \(installation)")
        }
        let place = expanded(chosen)
        let places =
            [place, "\(place)/\(name)", "\(place)/bin/\(name)"]
            + (chosen.contains("/") ? [] : path.map { "\($0)/\(chosen)" })
        guard let found = places.lazy.compactMap(executable).first else {
            throw DeploymentError("there is no program \(name) at \(chosen)")
        }
        return found
    }

    /// An absolute path. A shell doesn't expand `~` within an option.
    static func expanded(_ path: String) -> String {
        if path.hasPrefix("~/"), let home = variable("HOME") { return home + path.dropFirst() }
        return path.first == "/" ? path : "\(AtomicFile.linkTarget("/proc/self/cwd") ?? ".")/\(path)"
    }

    private static func executable(_ path: String) -> String? {
        var facts = stat()
        let isFile = stat(path, &facts) == 0 && facts.st_mode & S_IFMT == S_IFREG
        return isFile && access(path, X_OK) == 0 ? expanded(path) : nil
    }
}

/// The value of an environment variable; nil if it is unset or empty.
func variable(_ name: String) -> String? {
    getenv(name).map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 }
}

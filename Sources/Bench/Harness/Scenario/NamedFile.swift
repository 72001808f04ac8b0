import Glibc
import InputFiles
import Records
import Simulation
import SystemFiles

/// A value of a scenario that may name a file. The file is looked for in the current folder, then beside the scenario.
package struct NamedFile {
    /// The value, with a path from the current folder.
    package private(set) var text: Placed<String>
    /// A warning, if both folders have such a file.
    private(set) var doubt: String?

    /// - Parameter prefersOwnFolder: whether to search in the other order.
    package init(_ text: Placed<String>, of setting: TrialSetting, prefersOwnFolder: Bool) {
        self.text = text
        guard let (prefix, path) = Self.parts(of: text.value, setting),
            let folder = Self.folder(for: path, at: text.place),
            let beside = Self.identity(of: folder + path)
        else { return }
        if let here = Self.identity(of: path), !prefersOwnFolder {
            if here != beside { doubt = "\(text.place): \(path) is taken from the current folder, not from \(folder)" }
        } else {
            self.text.value = prefix + folder + text.value.dropFirst(prefix.count)
        }
    }

    /// The end of a message about a missing file; empty if only one folder was searched.
    static func searched(for path: String, at place: ScenarioPlace) -> String {
        guard let folder = folder(for: path, at: place), !AtomicFile.exists(path) else { return "" }
        return "; it was looked for in the current folder and in \(folder)"
    }

    private static func parts(of value: String, _ setting: TrialSetting) -> (prefix: String, path: String)? {
        switch setting {
        case .arrival where value.lowercased().hasPrefix("trace:") && value.count > 6:
            ("trace:", String(value.dropFirst(6)))
        case .regionMatrix where RegionMatrix.named(value) == nil: ("", value)
        case .systems where RunRequest.isSystemFile(value) || SystemFile.isNamed(value):
            (
                value.prefixMatch(of: /[a-z-]+:/).map { String($0.output) } ?? "",
                String(value.trimmingPrefix(/[a-z-]+:/).prefix { $0 != "[" })
            )
        default: nil
        }
    }

    /// The scenario's folder, with its slash; nil if `path` doesn't depend on it.
    private static func folder(for path: String, at place: ScenarioPlace) -> String? {
        guard case .file(let scenario, _, _) = place, !path.hasPrefix("/") else { return nil }
        return scenario.lastIndex(of: "/").map { String(scenario[...$0]) }
    }

    private static func identity(of path: String) -> [UInt]? {
        var status = stat()
        return stat(path, &status) == 0 ? [UInt(status.st_dev), UInt(status.st_ino)] : nil
    }
}

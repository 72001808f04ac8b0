import Glibc

/// Tells which names in a folder have changed, by inotify(7). The kernel queues an event before its call returns.
///
/// The filter of calls could show them too. But a signal may interrupt a call that waits there, and no program expects
/// that of `unlink` or `rename`.
final class NameWatch: @unchecked Sendable {  // used under its ledger's lock
    struct Changes {
        var files: Set<String> = []
        /// Those of the files and folders that a rename has made, or may have made unseen.
        var targets: Set<String> = []
        /// Any name within these may have changed.
        var folders: Set<String> = []

        func mayHaveRenamed(to path: String) -> Bool {
            targets.contains(path) || folders.contains { targets.contains($0) && path.hasPrefix($0 + "/") }
        }
    }

    private static let events = UInt32(IN_CREATE | IN_DELETE | IN_MOVED_FROM | IN_MOVED_TO | IN_DONT_FOLLOW)

    private let handle = inotify_init1(Int32(O_NONBLOCK | O_CLOEXEC))
    private let root: String
    /// By the number of its watch, each folder.
    private var folders: [Int32: String] = [:]
    /// False once the kernel's limit on instances or watches was reached.
    private var isComplete = true
    private var buffer = [UInt8](repeating: 0, count: 16 << 10)

    init(of folder: String) {
        root = folder
        watch(folder)
    }

    deinit { if handle >= 0 { close(handle) } }

    private func watch(_ folder: String) {
        let inner = FolderListing(of: folder).folders.map { folder + $0 }
        for path in inner {
            let number = inotify_add_watch(handle, path, Self.events)
            if number >= 0 { folders[number] = path } else if errno != ENOENT { isComplete = false }
        }
    }

    /// The paths that have come or gone since the last call.
    func takeChanges() -> Changes {
        var changes = isComplete ? Changes() : Changes(targets: [root], folders: [root])
        while case let count = read(handle, &buffer, buffer.count), count > 0 {
            for (event, name) in Self.events(in: buffer[..<count]) {
                let isLost = event.mask & UInt32(IN_Q_OVERFLOW) != 0
                if event.mask & UInt32(IN_IGNORED) != 0 { folders[event.wd] = nil }
                guard let path = isLost ? root : folders[event.wd].map({ "\($0)/\(name)" }) else { continue }
                if isLost || event.mask & UInt32(IN_ISDIR) != 0 {
                    changes.folders.insert(path)
                    watch(path)
                } else {
                    changes.files.insert(path)
                }
                if isLost || event.mask & UInt32(IN_MOVED_TO) != 0 { changes.targets.insert(path) }
            }
        }
        return changes
    }

    private static func events(in bytes: ArraySlice<UInt8>) -> [(event: inotify_event, name: String)] {
        let headerBytes = MemoryLayout<inotify_event>.size
        var events: [(event: inotify_event, name: String)] = []
        var rest = bytes
        while rest.count >= headerBytes {
            let event = rest.withUnsafeBytes { $0.loadUnaligned(as: inotify_event.self) }
            let name = rest.dropFirst(headerBytes).prefix(Int(event.len)).prefix { $0 != 0 }
            events.append((event, String(decoding: name, as: UTF8.self)))
            rest = rest.dropFirst(headerBytes + Int(event.len))
        }
        return events
    }
}

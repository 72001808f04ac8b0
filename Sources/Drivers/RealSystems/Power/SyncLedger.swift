import CSeccomp
import Glibc

/// The files that a member has synced lately. A new file that is missing here has no durable data.
///
/// Times are in nanoseconds since 1970, like the births of files.
struct SyncLedger: Sendable {
    /// After this time, Linux writes data back by itself.
    private static let writebackNanoseconds = 30_000_000_000
    /// How long a call may take to create its file.
    private static let callNanoseconds = 2_000_000_000
    private static let mostFiles = 10_000

    /// Files that were born until then count as synced.
    private var wholeTime: Int
    /// The latest sync of each file. A new file may get the ID of an old one.
    private var times: [FolderImage.FileID: Int] = [:]

    private let start: Int
    /// The files from before the start that may have been synced since; nil if any may.
    private var touched: Set<FolderImage.FileID>? = []

    init(since start: Int) {
        self.start = start
        wholeTime = start
    }

    static var now: Int {
        var time = timespec()
        clock_gettime(CLOCK_REALTIME, &time)
        return time.tv_sec * 1_000_000_000 + time.tv_nsec
    }

    /// - Parameters:
    ///   - file: nil if any file may be meant, even one that is just being created.
    ///   - time: when it was called.
    ///   - oldFiles: those that it may cover of the files from before the start, if that much is known.
    mutating func note(syncOf file: FolderImage.FileID?, at time: Int, oldFiles: [FolderImage.FileID]? = nil) {
        if let files = file.map({ [$0] }) ?? oldFiles, touched?.count ?? 0 < Self.mostFiles {
            touched?.formUnion(files)
        } else {
            touched = nil
        }
        guard let file, times.count < Self.mostFiles else {
            wholeTime = max(wholeTime, time + Self.callNanoseconds)
            if times.count >= Self.mostFiles { times = [:] }
            return
        }
        times[file] = time
    }

    /// Takes any call that may make data durable. A file that is opened with `O_DSYNC` counts as synced.
    mutating func note(_ call: HeldCall) {
        switch call.facts.kind {
        case CSECCOMP_FSYNC, CSECCOMP_SYNCED_WRITE: note(syncOf: call.file, at: Self.now)
        case CSECCOMP_OPEN, CSECCOMP_OPEN_HOW:
            guard (call.openFlags ?? O_DSYNC) & O_DSYNC != 0 else { return }
            // Its name may lead to a new file by the time of the open.
            note(syncOf: nil, at: Self.now, oldFiles: call.openedFile.flatMap(Self.files))
        case CSECCOMP_MSYNC where knowsOldFiles(at: Self.now):
            let data = SyncedData(of: call)
            note(syncOf: nil, at: Self.now, oldFiles: data.isAll ? nil : Array(data.parts.keys))
        default: note(syncOf: nil, at: Self.now)
        }
    }

    /// Whether a file's durable data is still what it was when the ledger began.
    func hasNoSync(of file: FolderImage.FileID, at time: Int) -> Bool {
        knowsOldFiles(at: time) && touched?.contains(file) == false
    }

    private func knowsOldFiles(at time: Int) -> Bool { touched != nil && time - Self.writebackNanoseconds < start }

    /// The file at a path, or none if it is still to be created; nil if that can't be told.
    private static func files(at path: String) -> [FolderImage.FileID]? {
        var facts = stat()
        if stat(path, &facts) == 0 { return [FolderImage.FileID(facts)] }
        return errno == ENOENT ? [] : nil
    }

    func isUnsynced(_ file: FolderImage.FileID, bornAt birth: Int, at time: Int) -> Bool {
        birth > max(wholeTime, time - Self.writebackNanoseconds) && times[file] ?? 0 < birth
    }
}

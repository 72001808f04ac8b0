import CSeccomp
import Glibc
import Records

extension SyncLedger {
    static let submitNote = "its node syncs by io_submit"

    /// Takes any call that may make data durable, before it is carried out.
    mutating func note(_ call: HeldCall) {
        let now = Self.now
        synchronous.findNewFiles(at: now) { $0 == call.facts.thread || access("/proc/\($0)", F_OK) != 0 }
        switch call.facts.kind {
        case CSECCOMP_FSYNC: noteFileSync(call, at: now)
        case CSECCOMP_MSYNC: noteMemorySync(call, at: now)
        case CSECCOMP_OTHER_SYNC: noteSyncOfAll(at: now)
        case CSECCOMP_SUBMIT: blindness = Self.submitNote
        case CSECCOMP_SYNCED_WRITE: noteSyncedWrite(call)
        case CSECCOMP_OPEN, CSECCOMP_OPEN_HOW: noteOpen(call, at: now)
        case CSECCOMP_TRUNCATE: noteTruncation(call, at: now)
        default: break
        }
        guard synchronous.count > Self.mostFiles else { return }
        synchronous = SynchronousFiles()
        blindness = "its node has opened too many files with O_DSYNC"
    }

    private mutating func noteFileSync(_ call: HeldCall, at now: Int) {
        if let file = SeenFile(at: call.descriptorLink) {
            note(syncOf: file, isDataOnly: call.facts.flags == 1, at: now)
            return place(file, behind: call.descriptorLink)
        }
        // Otherwise it syncs a folder.
        renames.noteSyncOfFolder()
        if call.file == nil, call.isWaiting { noteSyncOfAll(at: now) }
    }

    private mutating func noteMemorySync(_ call: HeldCall, at now: Int) {
        guard let parts = call.mappedParts else { return noteSyncOfAll(at: now) }
        for (file, range) in parts {
            note(syncOf: file, ranges: [range], isDataOnly: true, at: now)
            place(file, behind: nil)
        }
    }

    /// Places a file that was reached through /proc.
    ///
    /// - Parameter link: that of its descriptor; nil if its path leads through a thread's root.
    private mutating func place(_ file: SeenFile, behind link: String?) {
        let path =
            link.map(AtomicFile.linkTarget)
            ?? file.path.firstRange(of: folder).map { String(file.path[$0.lowerBound...]) }
        guard let named = path.flatMap(SeenFile.init(named:)), named.identity == file.identity else { return }
        place(named)
    }

    private mutating func noteSyncedWrite(_ call: HeldCall) {
        if let file = SeenFile(at: call.descriptorLink) { return synchronous.add(file) }
        if call.file == nil, call.isWaiting { blindness = "its node has written to an unknown file with RWF_DSYNC" }
    }

    private mutating func noteTruncation(_ call: HeldCall, at now: Int) {
        let path = call.facts.descriptor < 0 ? call.openedFile : call.descriptorLink
        guard let file = path.flatMap(SeenFile.init(at:)) else { return }
        let size = Int(clamping: call.facts.length)
        note(trimOf: file, to: size, at: now)
        truncations.note(file, to: size, byOpening: false)
        let real = call.facts.descriptor < 0 ? path : AtomicFile.linkTarget(call.descriptorLink)
        if let named = real.flatMap(SeenFile.init(at:)), named.path.hasPrefix(folder + "/") {
            drops.note(named, cutTo: size)
        }
    }

    private mutating func noteOpen(_ call: HeldCall, at now: Int) {
        let flags = call.openFlags ?? O_WRONLY | O_DSYNC
        guard flags & O_ACCMODE != O_RDONLY else { return }
        if flags & O_DSYNC == 0 {
            let file = call.openedFile.flatMap(SeenFile.init(at:))
            synchronous.notePlainOpen(of: file)
            guard let file, flags & O_TRUNC != 0 else { return }
            truncations.note(file, to: 0, byOpening: true)
            if file.path.hasPrefix(folder + "/") { drops.note(file, cutTo: 0) }
        } else if let path = call.openedFile {
            synchronous.noteOpen(of: path, by: call.facts.thread, at: now)
        } else if call.isWaiting {
            blindness = "its node has opened an unknown file with O_DSYNC"
        }
    }
}

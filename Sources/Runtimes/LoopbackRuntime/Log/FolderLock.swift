import ByteCoding
import Glibc
import Measurement

/// Locks a folder for one process, since two writers would corrupt the log.
///
/// The folder's file `lock` is locked with `flock` and names its holder. The kernel releases the lock when the process
/// ends, however it ends, so a killed process never blocks the next. The file itself stays: removing it would let two
/// processes hold locks on two files of the same name.
package final class FolderLock {
    private let path: String
    private var fd: Int32

    private static let holderBytes = 300

    /// Takes the lock.
    ///
    /// - Parameter holder: the description shown to a process that finds the lock taken, without the process ID.
    /// - Throws: ``RuntimeError/inUse(path:holder:)`` if another process, or another log of this one, holds it.
    package init(folder: String, holder: String) throws(RuntimeError) {
        path = Self.path(in: folder)
        fd = try LogFolder.open(writing: path, flags: O_CREAT)
        guard Self.lock(fd) else {
            let failure = errno
            let other = Self.holder(fd)
            close(fd)
            fd = -1
            // Some file systems have no locks.
            guard failure == EAGAIN else {
                throw .cannotWrite(path: path, reason: "it can't be locked: \(String(cString: strerror(failure)))")
            }
            throw .inUse(path: folder, holder: other)
        }
        try describe(holder)
    }

    deinit { release() }

    private static func path(in folder: String) -> String { "\(folder)/lock" }

    private static func lock(_ fd: Int32) -> Bool {
        while flock(fd, LOCK_EX | LOCK_NB) != 0 {
            guard errno == EINTR else { return false }
        }
        return true
    }

    /// Replaces the description of the holder.
    package func describe(_ holder: String) throws(RuntimeError) {
        let line = Array("process \(getpid()), \(holder)".utf8.prefix(Self.holderBytes))
        try line.withUnsafeBufferPointer { (region) throws(RuntimeError) in
            try LogFolder.write(fd, UnsafeRawBufferPointer(region), at: 0, path: path)
        }
        guard ftruncate(fd, off_t(line.count)) == 0 else { throw .cannotWrite(path: path, reason: Socket.reason()) }
    }

    private static func holder(_ fd: Int32) -> String {
        var line = [UInt8](repeating: 0, count: holderBytes)
        let count = pread(fd, &line, line.count, 0)
        guard count > 0 else { return "another process" }
        return String(decoding: line[..<count].filter { $0 >= 0x20 && $0 < 0x7F }, as: UTF8.self)
    }

    package func release() {
        guard fd >= 0 else { return }
        Self.unlock(fd)
        fd = -1
    }

    /// Closing alone isn't enough: a process that is being started has copies of its parent's descriptors, which hold
    /// the lock until it runs its own program.
    private static func unlock(_ fd: Int32) {
        flock(fd, LOCK_UN)
        close(fd)
    }

    /// Waits until a folder's lock is free: nodes whose parent was killed need a moment to notice and end.
    ///
    /// - Returns: false if it is still held after that time.
    @discardableResult
    package static func awaitRelease(of folder: String, nanoseconds: UInt64) -> Bool {
        let fd = Glibc.open(path(in: folder), O_RDWR | O_CLOEXEC)
        guard fd >= 0 else { return true }
        defer { unlock(fd) }
        let deadline = MonotonicClock.now() + nanoseconds
        while !lock(fd) {
            guard MonotonicClock.now() < deadline else { return false }
            Pause.milliseconds(5)
        }
        return true
    }
}

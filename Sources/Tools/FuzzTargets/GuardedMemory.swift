import Glibc
import Records

/// An input buffer followed by a guard page, so that reading past the end of the input crashes.
public final class GuardedMemory {
    private let start: UnsafeMutableRawPointer
    private let room: Int
    private let pageBytes: Int

    /// Allocates a buffer for inputs of up to `room` bytes.
    public init(room: Int) {
        pageBytes = sysconf(Int32(_SC_PAGESIZE))
        self.room = (room + pageBytes - 1) / pageBytes * pageBytes
        let length = self.room + pageBytes
        guard
            let start = mmap(nil, length, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0),
            start != MAP_FAILED, mprotect(start + self.room, pageBytes, PROT_NONE) == 0
        else { preconditionFailure("there is no memory for inputs") }
        self.start = start
    }

    deinit { munmap(start, room + pageBytes) }

    /// Copies an input to the end of the buffer; the copy is valid until the next one.
    public func place(_ input: UnsafeRawBufferPointer) -> UnsafeRawBufferPointer {
        precondition(input.count <= room, "an input of \(input.count) bytes is larger than the room for it")
        let place = start + (room - input.count)
        if let source = input.baseAddress { memcpy(place, source, input.count) }
        return UnsafeRawBufferPointer(start: place, count: input.count)
    }

    /// Limits this process to its current memory plus `bytes`. Exceeding the limit ends the process, which exposes a
    /// parser that trusts a huge length field.
    public static func limitAllocation(toFurtherBytes bytes: Int) {
        // Size, resident, shared, text, library, data and stack, in pages.
        let text = (try? AtomicFile.read("/proc/self/statm")).map { String(decoding: $0, as: UTF8.self) } ?? ""
        let fields = text.split(separator: " ")
        guard fields.count > 5, let pages = Int(fields[5]) else {
            preconditionFailure("/proc/self/statm has no data size")
        }
        let data = __rlimit_resource_t(2)  // RLIMIT_DATA, which Glibc's module lacks
        var limits = rlimit()
        getrlimit(data, &limits)
        limits.rlim_cur = min(limits.rlim_max, rlim_t(pages * sysconf(Int32(_SC_PAGESIZE)) + bytes))
        guard setrlimit(data, &limits) == 0 else {
            preconditionFailure("the limit on memory can't be set: \(String(cString: strerror(errno)))")
        }
    }
}

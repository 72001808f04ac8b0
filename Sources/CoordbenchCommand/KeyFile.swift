import Glibc
import Records

/// A file with a key in each line.
struct KeyFile {
    private let path: String
    private var name: String { path == "-" ? "standard input" : path }
    /// The maximum length of a key.
    private static let mostBytes = 1 << 16

    init(_ path: String) { self.path = path }

    /// Calls `body` with each line and its location, for use in error messages.
    ///
    /// - Throws: `RecordError` if the file can't be read, ``UnreadableKeys`` if a line is not a valid key.
    func forEachLine(_ body: (_ line: String, _ place: String) throws -> Void) throws {
        let descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw unreadable() }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: 1 << 18)
        var (filled, number) = (0, 0)
        while true {
            let count = buffer.withUnsafeMutableBytes { bytes in
                read(descriptor, bytes.baseAddress.map { $0 + filled }, bytes.count - filled)
            }
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw unreadable() }
            filled += count
            var start = 0
            while let end = buffer[start..<filled].firstIndex(of: UInt8(ascii: "\n")) {
                number += 1
                try body(try key(buffer[start..<end], number), "\(name):\(number)")
                start = end + 1
            }
            if count == 0 {
                if start < filled { try body(try key(buffer[start..<filled], number + 1), "\(name):\(number + 1)") }
                return
            }
            guard filled - start <= Self.mostBytes else { throw tooLong(number + 1) }
            buffer.replaceSubrange(0..<filled - start, with: Array(buffer[start..<filled]))
            filled -= start
        }
    }

    private func key(_ line: ArraySlice<UInt8>, _ number: Int) throws -> String {
        let line = line.last == UInt8(ascii: "\r") ? line.dropLast() : line
        func refuse(_ reason: String) -> UnreadableKeys { UnreadableKeys(place: "\(name):\(number)", reason: reason) }
        guard !line.isEmpty else { throw refuse("the line is empty; each must have a key") }
        guard line.count <= Self.mostBytes else { throw tooLong(number) }
        if let control = line.first(where: { $0 < 0x20 || $0 == 0x7F }) {
            throw refuse(
                "the byte \(control) is a control character; a key is a line of UTF-8 without control characters")
        }
        guard let key = String(validating: line, as: UTF8.self) else {
            throw refuse("the line isn't UTF-8; a key is a line of UTF-8 without control characters")
        }
        return key
    }

    private func tooLong(_ number: Int) -> UnreadableKeys {
        UnreadableKeys(place: "\(name):\(number)", reason: "a key may have at most \(Self.mostBytes) bytes")
    }

    private func unreadable() -> RecordError {
        .unreadable(path: name, reason: String(cString: strerror(errno)))
    }
}

/// A line of a key file is not a valid key.
struct UnreadableKeys: Error, CustomStringConvertible {
    let place: String
    let reason: String
    var description: String { "\(place): \(reason)" }
}

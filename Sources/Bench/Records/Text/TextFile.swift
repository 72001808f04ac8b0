import CZlib
import Glibc
import UserText

/// A file that a user brings, read as UTF-8 with line feeds however it was saved (`TextDecoder`). It may be compressed
/// with gzip. Every such file is read through this type.
package final class TextFile {
    /// The file's name in messages.
    package let name: String
    private let file: gzFile
    private let limit: InputLimit?
    private var decoder = TextDecoder()
    private var bytesRead = 0
    private var hasEnded = false

    private static let pieceBytes = 1 << 16

    /// Opens a file; `-` is standard input.
    ///
    /// - Parameter limit: nil for a file that is never held in memory.
    package init(_ path: String, limit: InputLimit?) throws(RecordError) {
        name = path == "-" ? "standard input" : path
        self.limit = limit
        if let limit, let size = AtomicFile.size(of: path), size > limit.bytes {
            throw .unreadable(path: name, reason: "it has \(size) bytes, and \(limit.sentence)")
        }
        let descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw .unreadable(path: name, reason: AtomicFile.lastReason()) }
        guard let file = gzdopen(descriptor, "r") else {
            close(descriptor)
            throw .unreadable(path: name, reason: "there is no memory left")
        }
        self.file = file
    }

    deinit { gzclose(file) }

    /// The next piece of the text; empty at its end.
    package func next() throws(RecordError) -> [UInt8] {
        while !hasEnded {
            let piece = try readPiece()
            hasEnded = piece.isEmpty
            do throws(TextDecoder.Failure) {
                let text = try decoder.decode(piece, isLast: hasEnded)
                if !text.isEmpty { return text }
            } catch {
                throw .unreadable(path: name, reason: "\(error.what); \(error.remedy)")
            }
        }
        return []
    }

    private func readPiece() throws(RecordError) -> [UInt8] {
        let piece = [UInt8](unsafeUninitializedCapacity: Self.pieceBytes) { buffer, count in
            count = max(0, Int(gzread(file, buffer.baseAddress, UInt32(Self.pieceBytes))))
        }
        let reason = AtomicFile.lastReason()
        var status = Z_OK
        gzerror(file, &status)
        guard status == Z_OK else {
            throw .unreadable(
                path: name, reason: status == Z_ERRNO ? reason : "its gzip data are cut off or damaged; copy it again")
        }
        bytesRead += piece.count
        if let limit, bytesRead > limit.bytes { throw .unreadable(path: name, reason: limit.sentence) }
        return piece
    }

    /// Calls `body` with each line that isn't blank, and with its number.
    package func forEachLine(
        longest: InputLimit = .line, _ body: (_ line: ArraySlice<UInt8>, _ number: Int) throws -> Void
    ) throws {
        var lines = TextLines(longestBytes: longest.bytes)
        do {
            repeat {
                lines.append(try next(), isLast: false)
                if hasEnded { lines.append([], isLast: true) }
                while let line = try lines.next() { try body(line, lines.number) }
            } while !hasEnded
        } catch let error as TextLines.TooLong {
            throw RecordError.unreadable(path: "\(name):\(error.line)", reason: longest.sentence)
        }
    }

    /// A whole file, which needn't be valid UTF-8.
    package static func bytes(of path: String, limit: InputLimit) throws(RecordError) -> [UInt8] {
        let file = try TextFile(path, limit: limit)
        var bytes = try file.next()
        while !file.hasEnded { bytes += try file.next() }
        return bytes
    }

    /// A whole file.
    package static func text(of path: String, limit: InputLimit) throws(RecordError) -> String {
        let bytes = try bytes(of: path, limit: limit)
        if let text = String(validating: bytes, as: UTF8.self) { return text }
        let lines = bytes.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        let wrong = lines.firstIndex { String(validating: $0, as: UTF8.self) == nil } ?? 0
        throw .unreadable(path: path, reason: "line \(wrong + 1) is not UTF-8; save the file as UTF-8")
    }
}

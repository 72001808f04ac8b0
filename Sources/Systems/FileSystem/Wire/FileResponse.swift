import ByteCoding
import ProtocolKit
import RESP

/// The status of a file or a directory.
struct FileStatus: Hashable, Sendable {
    var isDirectory: Bool
    /// A file's synced bytes, or the names in a directory.
    var length: Int
    /// The number that the file's creator chose, as in NFS's exclusive create.
    var verifier: UInt64
}

/// A node's answer.
@_documentation(visibility: internal)
public struct FileResponse: ClientResponse {
    enum Answer: Sendable {
        case refused(Refusal)
        /// Null: the path names nothing.
        case missing
        /// `OK`, and the status of the name that was read, made, moved or deleted.
        case done(FileStatus)
        /// `EXISTS`, and the status of the name that is in the way.
        case exists(FileStatus)
        /// A part of a directory, and the cursor of the next; 0 after the last.
        case page([(name: Bytes, status: FileStatus)], cursor: Int)
        case opened(lease: UInt64, length: Int)
        /// `LEASED`: another writer has the file open.
        case leased
        /// `NOLEASE`: the writer has no lease. What it appended since its last sync may or may not be in the file.
        case noLease
        /// The file's length after an append, or its synced length after a sync or a close.
        case length(Int)
        case data(Bytes, fileLength: Int)

        // Only for data nodes.
        case granted(Grant)
        case committed
        /// The block that holds an offset of a file, and the offset in it.
        case located(Block, offset: Int, fileLength: Int)
    }

    let answer: Answer

    init(_ answer: Answer) { self.answer = answer }

    static func rejected(_ reason: String) -> FileResponse { refusal(.rejected(reason)) }

    public static func refusal(_ refusal: Refusal) -> FileResponse { FileResponse(.refused(refusal)) }

    public var refusal: Refusal? { if case .refused(let refusal) = answer { refusal } else { nil } }

    public var valueBytes: Int { if case .data(let data, _) = answer { data.count } else { 0 } }

    public init?(_ value: RESPValue) {
        switch value {
        case .null: answer = .missing
        case .integer(let length) where length >= 0: answer = .length(Int(length))
        case .simple("LEASED"): answer = .leased
        case .simple("NOLEASE"): answer = .noLease
        case .array(let parts):
            guard let answer = Self.answer(parts) else { return nil }
            self.answer = answer
        default: return nil
        }
    }

    private static func answer(_ parts: [RESPValue]) -> Answer? {
        if let status = FileStatus(parts) {
            return parts[0] == .ok ? .done(status) : parts[0] == .simple("EXISTS") ? .exists(status) : nil
        }
        guard parts.count == 2, case .integer(let number) = parts[0], number >= 0 else { return nil }
        switch parts[1] {
        case .integer(let length) where length >= 0: return .opened(lease: UInt64(number), length: Int(length))
        case .bulk(let data): return .data(data, fileLength: Int(number))
        case .array(let entries):
            let names = entries.compactMap { entry -> (Bytes, FileStatus)? in
                guard case .array(let parts) = entry, case .bulk(let name)? = parts.first else { return nil }
                return FileStatus(parts).map { (name, $0) }
            }
            return names.count == entries.count ? .page(names, cursor: Int(number)) : nil
        default: return nil
        }
    }

    public func encode(into writer: inout ByteWriter) {
        switch answer {
        case .missing: writer.writeNull()
        case .done(let status): status.encode(into: &writer) { $0.writeSimple("OK") }
        case .exists(let status): status.encode(into: &writer) { $0.writeSimple("EXISTS") }
        case .page(let entries, let cursor):
            writer.writeArrayHeader(2)
            writer.writeInteger(Int64(cursor))
            writer.writeArrayHeader(entries.count)
            for entry in entries { entry.status.encode(into: &writer) { $0.writeBulk(entry.name) } }
        case .opened(let lease, let length):
            writer.writeArrayHeader(2)
            writer.writeInteger(Int64(clamping: lease))
            writer.writeInteger(Int64(length))
        case .leased: writer.writeSimple("LEASED")
        case .noLease: writer.writeSimple("NOLEASE")
        case .length(let length): writer.writeInteger(Int64(length))
        case .data(let data, let length):
            writer.writeArrayHeader(2)
            writer.writeInteger(Int64(length))
            writer.writeBulk(data)
        case .refused, .granted, .committed, .located: preconditionFailure("no client is sent \(answer) as a value")
        }
    }
}

extension FileStatus {
    private static let file: Bytes = "file"

    /// Reads the last three of four values.
    fileprivate init?(_ parts: [RESPValue]) {
        guard parts.count == 4, case .simple(let kind) = parts[1], case .integer(let length) = parts[2], length >= 0,
            case .integer(let verifier) = parts[3]
        else { return nil }
        self.init(
            isDirectory: kind != Self.file, length: Int(length), verifier: UInt64(bitPattern: verifier))
    }

    fileprivate func encode(into writer: inout ByteWriter, behind first: (inout ByteWriter) -> Void) {
        writer.writeArrayHeader(4)
        first(&writer)
        writer.writeSimple(isDirectory ? "directory" : "file")
        writer.writeInteger(Int64(length))
        writer.writeInteger(Int64(bitPattern: verifier))
    }
}

import ByteCoding
import ProtocolKit

/// A file of the load.
enum LoadFile: Hashable, Sendable, CustomStringConvertible {
    /// The names in a directory that users contend for.
    static let namesOfDirectory = 4

    /// A file that one user makes, under a name that is used once. The number is also its verifier.
    case own(UInt64)
    /// A name that all users create, rename and delete.
    case shared(Int)
    /// A file that all users append to.
    case log(Int)

    /// The path below the load's root.
    var description: String {
        switch self {
        case .own(let number): "own/\(number >> 32).\(number & 0xFFFF_FFFF)"
        case .shared(let number): "shared/\(number / Self.namesOfDirectory)/\(number % Self.namesOfDirectory)"
        case .log(let number): "logs/\(number)"
        }
    }
}

/// An open file.
struct FileHandle: Hashable, Sendable {
    var file: LoadFile
    /// The data node that holds its lease.
    var node: NodeID
    var lease: UInt64
}

/// An operation of the load. Its client makes the paths and the bytes.
@_documentation(visibility: internal)
public struct FileOperation: Sendable, CustomStringConvertible {
    enum Kind: Int, CaseIterable, Sendable {
        /// mdtest's, on a user's own files.
        case create, stat, delete
        /// On shared names. `race` is a create, a stat or a delete.
        case rename, list, race
        /// An append to a user's own file, as in IOR, and one to a log.
        case write, append
        case read, open, sync, close
    }

    enum Action: Hashable, Sendable {
        case create(LoadFile, verifier: UInt64)
        case stat(LoadFile)
        case delete(LoadFile)
        /// Within one directory of shared names.
        case rename(Int, to: Int)
        case list(directory: Int)
        /// Counts the files of all users.
        case census
        case deleteAll
        case open(LoadFile, isForced: Bool)
        case append(FileHandle, Transfer)
        case sync(FileHandle)
        case close(FileHandle)
        /// Reads the transfer at a position, counted in transfers.
        case read(LoadFile, position: Int, bytes: Int)
    }

    var kind: Kind
    var action: Action

    init(_ kind: Kind, _ action: Action) {
        self.kind = kind
        self.action = action
    }

    public var description: String {
        switch action {
        case .create(let file, let verifier): "create \(file) as \(verifier.label)"
        case .stat(let file): "stat \(file)"
        case .delete(let file): "delete \(file)"
        case .rename(let name, let target): "rename \(LoadFile.shared(name)) to \(LoadFile.shared(target))"
        case .list(let directory): "list shared/\(directory)"
        case .census: "stat own"
        case .deleteAll: "delete all"
        case .open(let file, let isForced): "open \(file)\(isForced ? " by force" : "")"
        case .append(let handle, let transfer): "append \(transfer.number.label) to \(handle.file)"
        case .sync(let handle): "sync \(handle.file)"
        case .close(let handle): "close \(handle.file)"
        case .read(let file, let position, _): "read \(file) at transfer \(position)"
        }
    }
}

/// An answer, and the node that gave it.
@_documentation(visibility: internal)
public struct FileResult: Sendable {
    var answer: FileResponse.Answer
    var node: NodeID
}

/// The bytes of one append. All follow from its number, so a reader can tell which append they are, and that they are
/// whole.
struct Transfer: Hashable, Sendable {
    static let leastBytes = 16
    private static let step: UInt64 = 0x9E37_79B9_7F4A_7C15

    var number: UInt64
    var count: Int

    /// The size of a load's transfers.
    static func bytes(in options: WorkloadOptions) -> Int {
        switch options.valueSize {
        case .fixed(let size): max(leastBytes, size)
        case .uniform(let range): max(leastBytes, range.upperBound)
        }
    }

    /// Words that grow from the number by a large odd step.
    var data: Bytes {
        let words = (count + 7) / 8
        let bytes = [UInt8](unsafeUninitializedCapacity: 8 * words) { buffer, length in
            let region = UnsafeMutableRawBufferPointer(buffer)
            var word = number
            for place in 0..<words {
                region.baseAddress.unsafelyUnwrapped.storeBytes(
                    of: word.littleEndian, toByteOffset: 8 &* place, as: UInt64.self)
                word &+= Self.step
            }
            length = count
        }
        return Bytes(bytes)
    }
}

extension Transfer {
    /// The transfer that some bytes are; nil if they are none.
    init?(_ data: Bytes) {
        guard data.count >= Self.leastBytes else { return nil }
        self.init(
            number: data.withUnsafeBytes { UInt64(littleEndian: $0.loadUnaligned(as: UInt64.self)) }, count: data.count)
        guard self.data == data else { return nil }
    }
}

extension UInt64 {
    /// A verifier or a transfer's number as counter-examples show it: the user, counted from 1, and that user's count.
    var label: String { "#\(self >> 32).\(self & 0xFFFF_FFFF)" }
}

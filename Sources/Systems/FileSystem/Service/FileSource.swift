import ProtocolKit
import Workload

/// Generates one user's operations.
@_documentation(visibility: internal)
public struct FileSource: OperationSource {
    public typealias Result = FileResult
    private typealias Kind = FileOperation.Kind

    /// The transfers of a file that a user writes. Its first files are shorter, so that a short run has evidence.
    private static let transfersOfFile = 16
    private static let mostLogs = 16

    private let mix: OperationMix
    private let kinds: [Kind]
    private let bytes: Int
    private var keys: KeySampler
    private var random: SeededGenerator
    /// The last number that was given to a file or a transfer. Its upper half is the user's, from 1.
    private var lastNumber: UInt64
    /// The user's empty files, oldest first.
    private var empty = Fifo<UInt64>()

    /// The next steps of writing a file, the next one last.
    private var steps: [FileOperation] = []
    /// Whether the operation under way is such a step.
    private var isStepUnderWay = false
    private var plannedTransfers: Int
    /// The file that was closed last, and the next transfer to be read from it.
    private var written: (file: LoadFile, transfers: Int, next: Int)?

    /// The transfers that each log was last seen to have.
    private var logLengths: [Int]

    public init(user: Int, users: Int, options: WorkloadOptions) {
        mix = options.mix
        kinds = Self.kinds(in: options)
        bytes = Transfer.bytes(in: options)
        plannedTransfers = kinds.contains(.write) ? 1 : Self.transfersOfFile
        do {
            keys = try KeySampler(options.keys, keyCount: options.keyCount, clientIndex: user, clientCount: users)
        } catch {
            preconditionFailure("the key distribution was checked with the plan: \(error)")
        }
        random = SeededGenerator(seed: options.seed).split(UInt64(user) + 1)
        lastNumber = UInt64(user + 1) << 32
        logLengths = Array(repeating: 0, count: Self.logs(in: options))
    }

    /// The mix's kinds. Opening, syncing and closing stand for the appends to logs, which they belong to.
    static func kinds(in options: WorkloadOptions) -> [FileOperation.Kind] {
        options.mix.kinds.map { name in
            let kind = Kind.allCases.first { "\($0)" == name } ?? .append
            return [.open, .sync, .close].contains(kind) ? .append : kind
        }
    }

    private static func directories(in options: WorkloadOptions) -> Int {
        (options.keyCount + LoadFile.namesOfDirectory - 1) / LoadFile.namesOfDirectory
    }

    private static func logs(in options: WorkloadOptions) -> Int {
        kinds(in: options).contains(.append) ? min(mostLogs, max(1, directories(in: options) / 2)) : 0
    }

    private mutating func number() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    public mutating func next() -> FileOperation {
        isStepUnderWay = false
        let kind = kinds[mix.next(&random)]
        switch kind {
        case .stat where !empty.isEmpty: return FileOperation(kind, .stat(.own(empty[random.below(empty.count)])))
        case .delete where !empty.isEmpty:
            defer { empty.removeFirst() }
            return FileOperation(kind, .delete(.own(empty[0])))
        case .create, .stat, .delete: return creation()
        case .rename, .list, .race: return contention(kind)
        case .write: return nextStep()
        case .read: return reading()
        case .append, .open, .sync, .close:
            return FileOperation(.open, .open(.log(random.below(logLengths.count)), isForced: random.chance(0.25)))
        }
    }

    private mutating func creation() -> FileOperation {
        let number = number()
        return FileOperation(.create, .create(.own(number), verifier: number))
    }

    private mutating func contention(_ kind: Kind) -> FileOperation {
        let (name, count) = (keys.next(&random), LoadFile.namesOfDirectory)
        if kind == .list { return FileOperation(kind, .list(directory: name / count)) }
        if kind == .rename {
            return FileOperation(
                kind, .rename(name, to: name - name % count + (name + 1 + random.below(count - 1)) % count))
        }
        return switch random.below(3) {
        case 0: FileOperation(kind, .create(.shared(name), verifier: number()))
        case 1: FileOperation(kind, .stat(.shared(name)))
        default: FileOperation(kind, .delete(.shared(name)))
        }
    }

    private mutating func reading() -> FileOperation {
        if !logLengths.isEmpty, written == nil || random.chance(0.5) {
            let log = random.below(logLengths.count)
            let length = logLengths[log]
            // The end of a log is where writers have competed last.
            let position = random.chance(0.5) ? max(0, length - random.below(4)) : random.below(length + 1)
            return FileOperation(.read, .read(.log(log), position: position, bytes: bytes))
        }
        // A load that only reads writes one file first.
        guard let (file, transfers, next) = written else { return nextStep() }
        written?.next = (next + 1) % transfers
        return FileOperation(.read, .read(file, position: next, bytes: bytes))
    }

    private mutating func nextStep() -> FileOperation {
        isStepUnderWay = true
        return steps.popLast() ?? creation()
    }

    private mutating func append(to handle: FileHandle, as kind: Kind) -> FileOperation {
        FileOperation(kind, .append(handle, Transfer(number: number(), count: bytes)))
    }

    /// Learns from an answer. Only the appends to a log follow at once, and a read that got no answer.
    public mutating func followUp(
        _ operation: FileOperation, _ completion: Completion<FileResult>
    ) -> (operation: FileOperation, delayNanoseconds: UInt64)? {
        let result: FileResult? = if case .answered(let result) = completion { result } else { nil }
        // The bytes may be lost, so the verdict is unknown until the read is answered.
        if case .read = operation.action, result == nil { return (operation, .milliseconds(10)) }
        guard !isStepUnderWay else {
            planSteps(after: operation, result)
            return nil
        }
        switch (operation.action, result?.answer) {
        case (.create(.own(let number), _), .done): empty.append(number)
        case (.read(.log(let log), _, _), .data(_, let length)): logLengths[log] = length / bytes
        case (.open(let file, _), .opened(let lease, _)):
            return result.map { (append(to: FileHandle(file: file, node: $0.node, lease: lease), as: .append), 0) }
        case (.append(let handle, _), .length):
            return (random.chance(0.3) ? FileOperation(.sync, .sync(handle)) : FileOperation(.close, .close(handle)), 0)
        case (.sync(let handle), .length): return (append(to: handle, as: .append), 0)
        case (.close(let handle), .length(let length)):
            if case .log(let log) = handle.file { logLengths[log] = length / bytes }
        default: break
        }
        return nil
    }

    /// Creates a file, appends to it, closes it, and then reads a transfer of the file before it and deletes that. A file
    /// that meets with a failure is deleted instead.
    private mutating func planSteps(after operation: FileOperation, _ result: FileResult?) {
        switch (operation.action, result?.answer) {
        case (.create(let file, _), .done): steps = [FileOperation(.open, .open(file, isForced: false))]
        case (.open(let file, _), .opened(let lease, _)):
            plannedTransfers = min(Self.transfersOfFile, 2 * plannedTransfers)
            if let node = result?.node {
                steps = [append(to: FileHandle(file: file, node: node, lease: lease), as: .write)]
            }
        case (.append(let handle, _), .length(let length)):
            steps = [
                length / bytes < plannedTransfers
                    ? append(to: handle, as: .write) : FileOperation(.close, .close(handle))
            ]
        case (.close(let handle), .length):
            let (checked, transfers, _) = written ?? (handle.file, plannedTransfers, 0)
            steps = written.map { [FileOperation(.delete, .delete($0.file))] } ?? []
            steps.append(FileOperation(.read, .read(checked, position: random.below(transfers), bytes: bytes)))
            written = (handle.file, plannedTransfers, 0)
        case (.open(let file, _), _), (.delete(let file), nil): steps = [FileOperation(.delete, .delete(file))]
        case (.append(let handle, _), _), (.close(let handle), _):
            steps = [FileOperation(.delete, .delete(handle.file))]
        default: break
        }
    }

    /// Creates the logs, and a file in each directory of shared names.
    public static func prologue(options: WorkloadOptions) -> [FileOperation] {
        let logs = (0..<logs(in: options)).map { FileOperation(.create, .create(.log($0), verifier: 1)) }
        guard kinds(in: options).contains(where: { $0 == .rename || $0 == .list }) else { return logs }
        return logs
            + (0..<directories(in: options)).map {
                FileOperation(.create, .create(.shared($0 * LoadFile.namesOfDirectory), verifier: UInt64($0 + 1)))
            }
    }

    /// Counts the users' files, and looks at the logs.
    public static func epilogue(options: WorkloadOptions) -> [FileOperation] {
        let bytes = Transfer.bytes(in: options)
        return [FileOperation(.stat, .census)]
            + (0..<logs(in: options)).flatMap {
                [
                    FileOperation(.stat, .stat(.log($0))),
                    FileOperation(.read, .read(.log($0), position: 0, bytes: bytes)),
                ]
            }
    }

    /// Reads the ends of the file that was closed last and of the longest log, so that a loss after the user's last read
    /// shows. The file before is read too if that is still due.
    public var finalReads: [FileOperation] {
        var ends = written.map { [($0.file, $0.transfers)] } ?? []
        if let (log, length) = logLengths.enumerated().max(by: { $0.element < $1.element }), length > 0 {
            ends.append((.log(log), length))
        }
        return steps.filter { $0.kind == .read }
            + ends.map { file, transfers in FileOperation(.read, .read(file, position: transfers - 1, bytes: bytes)) }
    }

    public static func removals(options: WorkloadOptions) -> Removals<FileOperation>? {
        let command = "echo FS.DELETE \(FileClient.root(keyPrefix: options.keyPrefix)) RECURSIVE"
        return Removals(count: 1, shellCommand: command) { _ in FileOperation(.delete, .deleteAll) }
    }
}

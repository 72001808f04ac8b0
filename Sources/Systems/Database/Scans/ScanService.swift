import ByteCoding
import KeyValue
import ProtocolKit
import Workload

/// An operation on an ordered key-value store.
public struct ScanOperation: Sendable {
    enum Action: Sendable {
        case single(KeyValueCommand)
        /// Reads the keys with these numbers that exist.
        case scan(ScanKeys, Range<Int>)
    }

    let action: Action
}

/// The answer to a ``ScanOperation``.
public struct ScanResult: Sendable {
    var single = KeyValueResponse.done
    var items: [Page.Item] = []
}

/// The keys of a load: `k` and seven digits, so that their order is that of their numbers.
struct ScanKeys: Sendable {
    static let digits = 7
    static let most = 10_000_000

    private let start: [UInt8]

    init(_ options: WorkloadOptions) { start = Array((options.keyPrefix ?? "").utf8) + [UInt8(ascii: "k")] }

    /// The key after the last one is a bound of scans.
    subscript(number: Int) -> Bytes {
        guard number < Self.most else { return Bytes(start + [UInt8(ascii: ";")]) }
        var (key, rest) = (start + repeatElement(0, count: Self.digits), number)
        for place in 1...Self.digits {
            (key[key.count - place], rest) = (UInt8(ascii: "0") + UInt8(rest % 10), rest / 10)
        }
        return Bytes(key)
    }

    /// The number in a key of the key-value load.
    func number(in key: Bytes) -> Int {
        (start.count..<key.count).reduce(0) { $0 * 10 + Int(key[$1] - UInt8(ascii: "0")) }
    }

    /// A command of the key-value load, on this load's key with the same number.
    func renamed(_ command: KeyValueCommand) -> ScanOperation {
        let key = self[number(in: command.key)]
        return switch command {
        case .put(_, let value): ScanOperation(action: .single(.put(key: key, value: value)))
        case .delete: ScanOperation(action: .single(.delete(key: key)))
        default: ScanOperation(action: .single(.get(key: key)))
        }
    }
}

/// Reads, writes and range scans of ordered keys.
public enum ScanService: Service {
    public typealias Operation = ScanOperation
    public typealias Result = ScanResult
    public typealias Source = ScanSource
    public typealias Judge = ScanJudge

    /// `scans`.
    public static let name = "scans"
    public static let kinds = ["get", "put", "delete", "scan"]
    /// YCSB's workload E.
    public static let defaultMix = "scan=95,put=5"
    public static var holdsLocks: Bool { false }
    /// The longest value that a store takes.
    public static var largestValueBytes: Int? { KeyValueLimits.valueBytes }
    /// Twice as many keys as are loaded, so that puts insert too.
    public static var loadDefaults: LoadDefaults { LoadDefaults(keyCount: 2_000) }

    public static func fits(_ result: ScanResult, _ operation: Operation) -> Bool {
        guard case .single(let command) = operation.action else { return true }
        return KeyValueService.fits(result.single, KeyValueNote(command))
    }

    public static func kind(of operation: ScanOperation) -> Int {
        if case .single(let command) = operation.action { KeyValueService.kind(of: command) } else { 3 }
    }
}

/// A command on one key, or a scan that goes from partition to partition.
public struct ScanCall: PartitionCall {
    /// The next request.
    public private(set) var request: DatabaseRequest
    private var result = ScanResult()

    /// Begins an operation.
    public init(_ operation: ScanOperation) {
        request =
            switch operation.action {
            case .single(let command): PlainCall(command).request
            case .scan(let keys, let numbers):
                DatabaseRequest(
                    .range(KeyRange(from: keys[numbers.lowerBound], to: keys[numbers.upperBound], count: numbers.count))
                )
            }
    }

    /// Takes an answer, or a page of the scan.
    public mutating func receive(_ response: DatabaseResponse) -> Completion<ScanResult>? {
        switch (request.action, response.answer) {
        case (.plain, .plain(let answer)): return .answered(ScanResult(single: answer))
        case (.range(var range), .page(let page)):
            result.items += page.items
            guard let next = page.next, page.items.count < range.count else { return .answered(result) }
            guard range.from < next else { return .indeterminate(.malformedAnswer) }
            (range.from, range.count) = (next, range.count - page.items.count)
            request.action = .range(range)
            return nil
        default: return .indeterminate(.malformedAnswer)
        }
    }
}

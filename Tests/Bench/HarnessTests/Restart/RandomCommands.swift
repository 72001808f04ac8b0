import ByteCoding
import KeyValue
import ProtocolKit
import RESP
import Workload

/// One thing that a client of a restart test does.
struct RawOperation: Sendable, CustomStringConvertible {
    enum Action: Hashable, Sendable {
        case command([Bytes])
        /// Sends a command in the client's session, or as it is where the client has none.
        case inSession([Bytes])
        /// Sends a command of the session once more, counted back from the last one.
        case repeated(Int)
        case pause(UInt64)
        /// All nodes are stopped and started while the client waits.
        case restart
    }

    var action: Action
    /// The reading that it belongs to, from 1; 0 for the load.
    var reading = 0

    /// Whether the operation is a non-blocking lock request that failed and must be retried.
    func isToBeRepeated(after answer: RESPValue) -> Bool {
        guard reading > 0, case .command(let words) = action else { return false }
        return words.first == "LOCK" && answer == .null
    }

    var description: String {
        switch action {
        case .command(let words), .inSession(let words):
            words.map { $0.count > 40 ? "<\($0.count) bytes>" : "\($0.text.debugDescription)" }.joined(separator: " ")
        case .repeated(let number): "repeats command \(number)"
        case .pause(let nanoseconds): "waits \(nanoseconds) ns"
        case .restart: "restart"
        }
    }
}

/// The commands that a system takes, drawn at random, and the ones that read all of its state.
struct RandomCommands: Sendable {
    enum Language: Sendable {
        /// Of a replicated state machine, with sessions.
        case keyValue
        /// `GET` and `SET`.
        case registers
        /// Plain commands, and those with a context.
        case dynamo
        case bank
        case locks
        case payments
        case files
    }

    static let keyCount = 24
    static let accounts = 40
    /// How many commands of a session are sent again.
    static let repeats = 8

    let language: Language
    let takesSessions: Bool
    let keys: [Bytes]
    let largest: Int
    var random: SeededGenerator

    /// The commands of a system.
    ///
    /// - Parameter user: selects an independent random stream over the same keys.
    init<System: ClusterSystem>(for system: System.Type, seed: UInt64, user: Int = 0, largest: Int = 20_000) {
        switch System.ProvidedService.name {
        case "bank": language = .bank
        case "lock": language = .locks
        case "payments": language = .payments
        case "files": language = .files
        default:
            let kinds = System.operationKinds
            language = kinds.contains("cas") ? .keyValue : kinds.contains("delete") ? .dynamo : .registers
        }
        takesSessions = System.descriptor.name != "sharded-db"
        let root = SeededGenerator(seed: seed)
        var naming = root.split(1)
        keys = (0..<Self.keyCount).map { Self.key($0, &naming) }
        self.largest = largest
        random = root.split(2).split(UInt64(user))
    }

    /// The empty key, short and long text, and any bytes.
    private static func key(_ number: Int, _ random: inout SeededGenerator) -> Bytes {
        switch number % 4 {
        case 0 where number == 0: Bytes()
        case 1: Bytes((0..<1 + random.below(30)).map { _ in UInt8(random.below(256)) } + [UInt8(number)])
        case 2 where number == 2: Bytes([UInt8](repeating: 0x6B, count: KeyValueLimits.keyBytes))
        default: Bytes("key-\(number)")
        }
    }

    private mutating func bytes(_ count: Int) -> Bytes { Bytes((0..<count).map { _ in UInt8(random.below(256)) }) }

    /// Empty, a number, one of a few that are compared, or any bytes of any size.
    private mutating func value() -> Bytes {
        switch random.below(20) {
        case 0: Bytes()
        case 1..<6: Bytes("\(Int64(bitPattern: random.next()) >> Int64(random.below(64)))")
        case 6..<12: Bytes("value-\(random.below(3))")
        case 12..<19: bytes(random.below(100))
        default: bytes(random.below(largest + 1))
        }
    }

    mutating func next() -> RawOperation {
        let key = keys[random.below(keys.count)]
        switch language {
        case .keyValue:
            let words = keyValueCommand(key)
            return RawOperation(action: words[0] != "GET" && random.chance(0.4) ? .inSession(words) : .command(words))
        case .registers:
            return RawOperation(action: .command(random.chance(0.3) ? ["GET", key] : ["SET", key, value()]))
        case .dynamo: return RawOperation(action: .command(dynamoCommand(key)))
        case .bank: return RawOperation(action: .command(bankCommand()))
        case .locks: return RawOperation(action: .command(lockCommand()))
        case .files: return RawOperation(action: .command(fileCommand()))
        case .payments:
            return RawOperation(
                action: .command(["PAY", Bytes("\(random.below(8))"), Bytes("\(random.below(1_000))")]))
        }
    }

    private mutating func keyValueCommand(_ key: Bytes) -> [Bytes] {
        switch random.below(12) {
        case 0: ["GET", key]
        case 1..<4: ["SET", key, value()]
        case 4: ["DEL", key]
        case 5: ["SETNX", key, value()]
        case 6..<8: ["CAS", key, value(), value()]
        case 8: [random.chance(0.5) ? "INCR" : "DECR", key]
        case 9: ["INCRBY", key, Bytes("\(Int64(bitPattern: random.next()) >> Int64(random.below(64)))")]
        default: ["APPEND", key, value()]
        }
    }

    private mutating func dynamoCommand(_ key: Bytes) -> [Bytes] {
        switch random.below(8) {
        case 0: ["GET", key]
        case 1..<4: ["SET", key, value()]
        case 4: ["DEL", key]
        case 5: ["DYNAMO.GET", key]
        case 6: ["DYNAMO.PUT", key, Bytes(), value()]
        default: ["DYNAMO.DEL", key, Bytes()]
        }
    }

    private mutating func bankCommand() -> [Bytes] {
        let account = random.below(Self.accounts + 1)
        switch random.below(10) {
        case 0: return ["AUDIT"]
        case 1: return ["BALANCE", Bytes("\(account)")]
        default:
            let other = (account + 1 + random.below(Self.accounts - 1)) % Self.accounts
            return ["TRANSFER", "0", "\(account)", "\(other)", "\(1 + random.below(300))"]
                .map { Bytes($0) }
        }
    }

    private mutating func lockCommand() -> [Bytes] {
        let name = Bytes("lock-\(random.below(5))")
        switch random.below(4) {
        case 0: return ["FENCEDSET", name, Bytes("\(random.below(3_000))")]
        case 1: return ["CANCEL", name, Bytes("owner-\(random.below(3))")]
        default: return ["LOCK", name, Bytes("owner-\(random.below(3))"), Bytes("\(1 + random.below(20))")]
        }
    }

    private static let paths = (0..<8).map { Bytes("/\($0 % 2)/\($0)") }

    private mutating func fileCommand() -> [Bytes] {
        let path = Self.paths[random.below(Self.paths.count)]
        switch random.below(10) {
        case 0..<3: return ["FS.CREATE", path, Bytes("\(random.below(1_000))")]
        case 3: return ["FS.DELETE", path]
        case 4: return ["FS.RENAME", path, Self.paths[random.below(Self.paths.count)]]
        default: return ["FS.WRITE", path, value()]
        }
    }

    /// The commands that prepare the load.
    var preparation: [[Bytes]] {
        switch language {
        case .bank: [["OPEN", "0", Bytes("\(Self.accounts)"), "1000"]]
        case .keyValue: takesSessions ? [["SESSION.OPEN"]] : []
        case .registers, .dynamo, .locks, .payments, .files: []
        }
    }

    /// Reads everything that must outlast a restart.
    func reading(_ number: Int) -> [RawOperation] {
        var actions: [RawOperation.Action]
        switch language {
        case .keyValue:
            actions =
                keys.map { .command(["GET", $0]) } + (0..<(takesSessions ? Self.repeats : 0)).map { .repeated($0) }
        case .registers: actions = keys.map { .command(["GET", $0]) }
        case .dynamo: actions = keys.flatMap { [.command(["GET", $0]), .command(["DYNAMO.GET", $0])] }
        case .bank: actions = [.command(["BALANCES", "0", Bytes("\(Self.accounts)")]), .command(["AUDIT"])]
        case .locks: actions = (0..<5).map { .command(["LOCK", Bytes("lock-\($0)"), "reader", "1"]) }
        case .files:
            let reads: [[Bytes]] = Self.paths.flatMap { [["FS.STAT", $0], ["FS.READ", $0, "0", "100000"]] }
            actions = (reads + [["FS.LIST", "/"], ["FS.LIST", "/0"]]).map { .command($0) }
        // A coin that was forgotten would go to this reading's payee.
        case .payments: actions = (0..<8).map { .command(["PAY", Bytes("\($0)"), Bytes("\(1_000 + number)")]) }
        }
        return actions.map { RawOperation(action: $0, reading: number) }
    }
}

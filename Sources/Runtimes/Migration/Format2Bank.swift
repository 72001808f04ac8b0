import ByteCoding
import ProtocolKit

/// Converts the state of `2pc` from log format 2. Node 0 is the coordinator, and the others are participants.
///
/// A participant's records of format 2 hold the balances after a transaction, and those of format 4 hold the transfer.
/// So the log is replayed, and the result becomes a checkpoint.
///
/// Format 2 has no ids of transfers. So a repeat of a transfer from before the migration is carried out again.
enum Format2Bank {
    private static let (prepare, commit, abort, end): (UInt8, UInt8, UInt8, UInt8) = (1, 2, 3, 4)
    private static let accountLimit: UInt32 = 1 << 24

    static func converted(_ old: StoredState, node: Int, participants: Int) throws(WireError) -> StoredState {
        guard participants > 0 else { throw .invalid(what: "number of nodes") }
        let checkpoint = old.snapshot?.mark.index ?? .zero
        let records = old.records.filter { $0.index > checkpoint }
        let last = records.last?.index ?? checkpoint
        guard last > .zero else { return old }
        var writer = ByteWriter()
        if node == 0 {
            try convertCoordinator(old.snapshot?.data, records, participants: participants, into: &writer)
        } else {
            var participant = Participant(number: node - 1, count: participants)
            if let data = old.snapshot?.data { try participant.restore(data) }
            for record in records { try participant.redo(record) }
            try participant.write(into: &writer)
        }
        var state = old
        state.snapshot = (SnapshotMark(index: last, tag: 0), writer.bytes())
        (state.discardedThrough, state.records) = (last, [])
        return state
    }

    /// Writes the commits that some participant hasn't acknowledged.
    private static func convertCoordinator(
        _ checkpoint: Bytes?, _ records: [LogRecord], participants count: Int, into writer: inout ByteWriter
    ) throws(WireError) {
        var open: [UInt64: UInt16] = [:]
        try checkpoint?.readWhole { (reader) throws(WireError) in
            for _ in 0..<(try reader.readCount(limit: 1 << 24, of: "number of commits")) {
                let id = try reader.read(UInt64.self)
                open[id] = try reader.read(UInt16.self)
            }
        }
        for record in records {
            switch record.kind {
            case commit:
                open[record.tag] = try record.payload.readWhole { (reader) throws(WireError) in
                    try reader.read(UInt16.self)
                }
                guard open[record.tag, default: 0] >> count == 0 else { throw .invalid(what: "participants") }
            case end: open[record.tag] = nil
            default: throw .unknownTag(what: "coordinator's log record", value: UInt64(record.kind))
            }
        }
        guard open.values.allSatisfy({ $0 >> count == 0 }) else { throw .invalid(what: "participants") }
        writer.write(UInt32(open.count))
        for (id, participants) in open.sorted(by: { $0.key < $1.key }) {
            writer.write(commit, id, participants, UInt16(0))
        }
    }

    /// The writes of a prepared transaction.
    private enum AfterImage {
        case balances([(account: UInt32, balance: Int64)])
        case open(first: UInt32, count: UInt32, balance: Int64)

        init(from reader: inout ByteReader) throws(WireError) {
            let tag = try reader.read(UInt8.self)
            switch tag {
            case 1, 2:
                var balances: [(account: UInt32, balance: Int64)] = []
                for _ in 0..<tag { balances.append((try reader.read(), try reader.read())) }
                guard balances.allSatisfy({ $0.account < accountLimit && $0.balance >= 0 }) else {
                    throw .invalid(what: "balance")
                }
                self = .balances(balances)
            case 3:
                let (first, count) = (try reader.read(UInt32.self), try reader.read(UInt32.self))
                guard first < accountLimit, count <= accountLimit - first else { throw .invalid(what: "accounts") }
                self = .open(first: first, count: count, balance: try reader.read())
            default: throw .unknownTag(what: "after-image", value: UInt64(tag))
            }
        }
    }

    private struct Participant {
        /// The participant keeps the accounts that leave this remainder when divided by ``count``.
        let number: Int
        let count: Int
        /// The balances by place; `Int64.min` for an account that isn't open.
        private var balances: [Int64] = []
        private var oldest: UInt64 = 0
        private var decisions: [UInt64: Bool] = [:]
        private var prepared: [UInt64: (age: UInt64, image: AfterImage)] = [:]

        init(number: Int, count: Int) { (self.number, self.count) = (number, count) }

        mutating func restore(_ checkpoint: Bytes) throws(WireError) {
            try checkpoint.readWhole { (reader) throws(WireError) in
                for _ in 0..<(try reader.readCount(limit: Int(accountLimit), of: "number of accounts")) {
                    balances.append(try reader.read())
                }
                oldest = try reader.read()
                for _ in 0..<(try reader.readCount(limit: 1 << 28, of: "number of decisions")) {
                    let id = try reader.read(UInt64.self)
                    decisions[id] = try reader.readBool()
                }
                for _ in 0..<(try reader.readCount(limit: 1 << 24, of: "number of branches")) {
                    let id = try reader.read(UInt64.self)
                    prepared[id] = (try reader.read(), try AfterImage(from: &reader))
                }
            }
        }

        mutating func redo(_ record: LogRecord) throws(WireError) {
            switch record.kind {
            case prepare:
                prepared[record.tag] = try record.payload.readWhole { (reader) throws(WireError) in
                    (try reader.read(UInt64.self), try AfterImage(from: &reader))
                }
            case commit, abort:
                guard let (_, image) = prepared.removeValue(forKey: record.tag) else { return }
                decisions[record.tag] = record.kind == commit
                if record.kind == commit { try apply(image) }
            default: throw .unknownTag(what: "participant's log record", value: UInt64(record.kind))
            }
        }

        private mutating func apply(_ image: AfterImage) throws(WireError) {
            switch image {
            case .balances(let changed):
                for (account, balance) in changed { balances[try place(ofOpen: account)] = balance }
            case .open(let first, let accounts, let balance):
                for account in Int(first)..<Int(first + accounts) where account % count == number {
                    let place = account / count
                    balances += repeatElement(.min, count: max(0, place + 1 - balances.count))
                    if balances[place] == .min { balances[place] = balance }
                }
            }
        }

        private func place(ofOpen account: UInt32) throws(WireError) -> Int {
            let place = Int(account) / count
            guard Int(account) % count == number, place < balances.count, balances[place] >= 0 else {
                throw .invalid(what: "account")
            }
            return place
        }

        func write(into writer: inout ByteWriter) throws(WireError) {
            writer.write(UInt32(balances.count))
            for balance in balances { writer.write(balance) }
            let remembered = decisions.filter { $0.key >= oldest }.sorted { $0.key < $1.key }
            writer.write(oldest, UInt32(remembered.count))
            for (id, isCommitted) in remembered { writer.write(id, isCommitted) }
            writer.write(UInt32(prepared.count))
            for (id, branch) in prepared.sorted(by: { $0.key < $1.key }) {
                // The other participants aren't known, so this one asks only the coordinator, as it did before.
                writer.write(UInt8(0), id, branch.age, UInt16(1) << UInt16(number))
                try writeWork(branch.image, into: &writer)
            }
            // Format 2 has no ids of transfers. They count as forgotten, so that none is reported as never made.
            writer.write(UInt8(1), UInt32(0), UInt32(0))
        }

        /// Writes the work that leads from the present balances to the image. Locks keep them as they were at the vote.
        private func writeWork(_ image: AfterImage, into writer: inout ByteWriter) throws(WireError) {
            switch image {
            case .open(let first, let accounts, let balance): writer.write(UInt8(2), first, accounts, balance)
            case .balances(let changed):
                let (account, balance) = changed[0]
                let change = balance - balances[try place(ofOpen: account)]
                // Of a transfer between participants, each knows only its own account. Any other's stands in.
                let other = changed.count == 2 ? changed[1].account : account == 0 ? 1 : account - 1
                let (payer, payee) = change < 0 ? (account, other) : (other, account)
                writer.write(UInt8(1), payer, payee, UInt16(1), abs(change), UInt64(0))
            }
        }
    }
}

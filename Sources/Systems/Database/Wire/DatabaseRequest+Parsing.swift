import ByteCoding
import KeyValue
import ProtocolKit
import RESP
import Transactions

extension DatabaseRequest.Action {
    /// Reads a scan or an operator's command; nil for any other.
    init?(onPartitions command: RESPCommand) throws(CommandError) {
        if command.matches("RANGE") {
            try command.expect(4...4, "RANGE from to count")
            let count = try command.number(3, "count")
            guard (1...Int64(KeyRange.mostKeys)).contains(count) else {
                throw .unsupported("a scan returns 1 to 500 keys; go on from the key that its answer names")
            }
            self = .range(KeyRange(from: try command.key(1), to: try command.key(2), count: Int(count)))
        } else if command.matches("PARTITIONS") {
            try command.expect(1...1, "PARTITIONS")
            self = .partitions
        } else if command.matches("PARTITION.SPLIT") {
            try command.expect(2...2, "PARTITION.SPLIT key")
            self = .split(key: try command.key(1))
        } else if command.matches("PARTITION.MOVE") {
            try command.expect(3...2 + Partition.mostMembers, "PARTITION.MOVE key node [node ...]")
            let nodes = try command.numbers(from: 2, "node")
            guard nodes.allSatisfy({ $0 <= NodeID.wireBound }) else { throw .notAnInteger(argument: "node") }
            self = .move(key: try command.key(1), members: nodes.map { NodeID(UInt32($0)) })
        } else {
            return nil
        }
    }

    /// Reads a step of a transaction; nil for any other command.
    init?(transaction command: RESPCommand) throws(CommandError) {
        if command.matches("TIMESTAMP") {
            try command.expect(1...1, "TIMESTAMP")
            self = .timestamp
        } else if command.matches("READ") {
            try command.expect(3...3, "READ start key")
            self = .read(start: try command.timestamp(1), key: try command.number(2, "key"))
        } else if command.matches("PREWRITE") {
            try command.expect(5...Int.max, "PREWRITE start primary key length [element ...] [key ...]")
            self = .prewrite(
                start: try command.timestamp(1), primary: try command.number(2, "primary"), try command.writes(from: 3))
        } else if command.matches("COMMITONE") {
            try command.expect(4...Int.max, "COMMITONE start key length [element ...] [key ...]")
            self = .commitOne(start: try command.timestamp(1), try command.writes(from: 2))
        } else if command.matches("COMMIT") {
            try command.expect(4...3 + RowWrite.most, "COMMIT start timestamp primary [key ...], at most 64 keys")
            let (start, commit) = (try command.timestamp(1), try command.timestamp(2))
            guard commit > start else { throw .unsupported("a commit's timestamp is later than its start") }
            let keys = try command.numbers(from: 3, "key")
            self = .commit(Decision(start: start, commit: commit, primary: keys[0], keys: Array(keys.dropFirst())))
        } else if command.matches("ROLLBACK") {
            try command.expect(3...3, "ROLLBACK start key")
            self = .rollback(start: try command.timestamp(1), key: try command.number(2, "key"))
        } else {
            return nil
        }
    }
}

extension RESPCommand {
    fileprivate func expect(_ words: ClosedRange<Int>, _ usage: StaticString) throws(CommandError) {
        guard words.contains(count) else { throw .wrongArguments(usage: usage) }
    }

    fileprivate func key(_ place: Int) throws(CommandError) -> Bytes {
        guard self[place].count <= KeyValueLimits.keyBytes else {
            throw .tooLong(what: "key", limit: KeyValueLimits.keyBytes)
        }
        return bytes(place)
    }

    /// An integer that isn't negative.
    fileprivate func number(_ place: Int, _ name: StaticString) throws(CommandError) -> Int64 {
        guard let number = integer(place), number >= 0 else { throw .notAnInteger(argument: name) }
        return number
    }

    fileprivate func numbers(from first: Int, _ name: StaticString) throws(CommandError) -> [Int64] {
        try (first..<count).map { (place) throws(CommandError) in try number(place, name) }
    }

    fileprivate func timestamp(_ place: Int) throws(CommandError) -> UInt64 {
        guard let number = integer(place), number > 0 else { throw .notAnInteger(argument: "timestamp") }
        return UInt64(number)
    }

    /// Keys, each with the length of its list and the list's last elements.
    fileprivate func writes(from first: Int) throws(CommandError) -> [RowWrite] {
        let malformed = CommandError.unsupported("a write is a key, its list's length, and the list's last 8 elements")
        var (writes, place) = ([RowWrite](), first)
        while place < count {
            guard writes.count < RowWrite.most else { throw .unsupported("a transaction writes at most 64 keys") }
            guard place + 1 < count else { throw malformed }
            let (key, length) = (try number(place, "key"), Int(try number(place + 1, "length")))
            let end = place + 2 + min(length, StoredValue.keptElements)
            guard end <= count, let value = StoredValue(length: length, elements: (place + 2..<end).compactMap(integer))
            else { throw malformed }
            writes.append(RowWrite(key: key, value: value))
            place = end
        }
        return writes
    }
}

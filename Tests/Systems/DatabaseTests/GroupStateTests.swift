import ByteCoding
import KeyValue
import ProtocolKit
import Testing
import Transactions

@testable import Database

@Suite("A partition's state")
struct GroupStateTests {
    /// Two partitions, of the even and of the odd keys.
    private var states = PartitionMap(count: 2, replicas: 1, nodes: 1).partitions.map {
        GroupState(partition: $0, partitioning: .hash)
    }
    private var outbox: [Command] = []
    private let value = StoredValue().appending(7)

    private func place(of position: UInt64?) -> Int { states.firstIndex { $0.serves(position ?? 0) } ?? 0 }

    private func text(_ response: DatabaseResponse) -> String {
        var writer = ByteWriter()
        response.encode(into: &writer)
        return writer.bytes().text.split(whereSeparator: \.isNewline).joined(separator: " ")
    }

    @discardableResult
    private mutating func apply(_ command: Command) -> String {
        text(states[place(of: command.position(by: .hash))].apply(command, fault: nil, outbox: &outbox))
    }

    private mutating func deliverOutbox() { while let command = outbox.popLast() { apply(command) } }

    private func read(_ key: Int64, at time: UInt64) -> String {
        text(states[place(of: Partitioning.hash.position(ofRow: key))].read(key, at: time, fault: nil))
    }

    @discardableResult
    private mutating func prewrite(_ key: Int64, start: UInt64 = 10) -> String {
        apply(.prewrite(start: start, primary: 0, [RowWrite(key: key, value: value)]))
    }

    private mutating func commit() -> String { apply(.commit(Decision(start: 10, commit: 20, primary: 0, keys: [1]))) }

    @Test("a commit whose message is lost reaches the other partition by its inquiry, and is then forgotten")
    mutating func lostMessage() {
        prewrite(0)
        prewrite(1)
        let answer = commit()
        #expect(answer == "+COMMITTED" && read(1, at: 30) == "+WAIT" && read(1, at: 5) == "*1 :0")
        outbox = [.inquire(LockName(start: 10, key: 1, primary: 0))]
        deliverOutbox()
        #expect(read(1, at: 30) == "*2 :1 :7" && read(1, at: 19) == "*1 :0" && states[0].contents.decisions.count == 0)
        let repeated = commit()
        #expect(repeated == "+COMMITTED")
    }

    @Test(
        "after an inquiry a transaction can't commit, whether its primary was locked before or after",
        arguments: [true, false])
    mutating func inquiry(isPrimaryFirst: Bool) {
        prewrite(1)
        if isPrimaryFirst { prewrite(0) }
        apply(.inquire(LockName(start: 10, key: 1, primary: 0)))
        deliverOutbox()
        if !isPrimaryFirst { prewrite(0) }
        let answer = commit()
        #expect(answer == "+ABORTED too-old" && read(0, at: 30) == "*1 :0" && read(1, at: 30) == "*1 :0")
    }

    @Test("the first committer wins, and a snapshot behind the kept versions is too old")
    mutating func versions() {
        for time in 1...UInt64(Row.mostVersions) {
            apply(.commitOne(start: 10 * time, commit: 10 * time + 1, [RowWrite(key: 0, value: value)]))
        }
        let answer = prewrite(0, start: 15)
        #expect(
            answer == "+ABORTED write-conflict" && read(0, at: 10) == "+ABORTED too-old"
                && read(0, at: 11) == "*2 :1 :7")
    }

    @Test("a split hands over locks, decisions and the fence, and the whole state survives its pieces")
    mutating func split() throws {
        apply(.inquire(LockName(start: 5, key: 1, primary: 0)))
        apply(.prewrite(start: 10, primary: 2, [RowWrite(key: 2, value: value)]))
        apply(.commit(Decision(start: 10, commit: 20, primary: 2, keys: [1])))
        prewrite(6, start: 30)
        prewrite(0, start: 30)
        apply(.reshape(position: 1 << 62, members: nil))
        let child = try #require(states[0].childState)
        #expect(
            [
                child.contents.locks.count, child.contents.decisions.count, child.contents.rows.count,
                states[0].contents.locks.count,
            ] == [1, 1, 1, 1])
        #expect(child.contents.fence == 5 && child.partition.epoch == 2 && !states[0].serves(row: 2))
        var (pieces, restored, count) = (StatePieces(states[0]), GroupState?.none, 0)
        while !pieces.isDone {
            try GroupState.restore(&restored, piece: pieces.next(bytes: 1))
            count += 1
        }
        #expect(count == 5 && restored?.digest == states[0].digest && restored?.childState?.digest == child.digest)
    }

    @Test("a scan names the key to go on from, at a partition's end and at its count")
    func scan() {
        var state = GroupState(
            partition: PartitionMap(count: 1, replicas: 1, nodes: 1).partitions[0], partitioning: .range)
        var outbox: [Command] = []
        for key in ["a", "b", "c", "d"] as [Bytes] { _ = state.apply(.put(key: key, value: "1"), fault: nil) }
        _ = state.apply(
            .reshape(position: Partitioning.range.position(of: "c"), members: nil), fault: nil, outbox: &outbox)
        func scan(_ to: Bytes, _ count: Int) -> String {
            text(state.scan(KeyRange(from: "", to: to, count: count), fault: nil))
        }
        #expect(scan("", 9) == "*6 +PAGE $1 c $1 a $1 1 $1 b $1 1" && scan("", 1) == "*4 +PAGE $1 b $1 a $1 1")
        #expect(scan("b", 9) == "*4 +PAGE $-1 $1 a $1 1" && scan("c", 9) == "*6 +PAGE $-1 $1 a $1 1 $1 b $1 1")
    }
}

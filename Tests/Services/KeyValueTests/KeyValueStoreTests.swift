@testable import KeyValue
import ByteCoding
import Testing
import Tier

@testable import ProtocolKit

/// A store with the log position that it is at.
struct Replica {
    var store = KeyValueStore()
    var index: UInt64 = 0

    mutating func apply(_ request: KeyValueRequest) -> KeyValueResponse {
        index += 1
        return store.apply(request.payload, at: LogIndex(index))
    }

    mutating func apply(_ command: KeyValueCommand) -> KeyValueResponse { apply(KeyValueRequest(command)) }

    mutating func openSession() -> SessionID {
        KeyValueRequest.openSession.flatMap { KeyValueRequest.session(openedBy: apply($0)) } ?? .none
    }

    mutating func apply(
        _ command: KeyValueCommand, in session: SessionID, _ sequence: UInt64, below: UInt64 = 1
    ) -> KeyValueResponse {
        let stamp = SessionStamp(session: session, sequence: sequence, acknowledgedBelow: below)
        return apply(KeyValueRequest(command).stamped(stamp))
    }

    func get(_ key: Bytes) -> KeyValueResponse {
        store.query(KeyValueRequest(.get(key: key)).payload)
    }
}

@Suite("Key-value store")
struct KeyValueStoreTests {
    @Test("announcing a command changes nothing, also if it is malformed or its key has gone since")
    func prefetching() {
        var store = KeyValueStore()
        let put = KeyValueRequest(.put(key: "k", value: "v")).payload
        #expect(store.prefetch(Bytes([2, 255, 255, 0, 0])) == 0)
        let hint = store.prefetch(put)
        store.prefetch(hint: hint)
        _ = store.apply(put, at: LogIndex(1))
        store.prefetch(hint: hint)
        #expect(store.query(KeyValueRequest(.get(key: "k")).payload) == .value("v"))
        _ = store.apply(KeyValueRequest(.delete(key: "k")).payload, at: LogIndex(2))
        store.prefetch(hint: hint)
        #expect(hint != 0 && store.count == 0)
    }

    @Test("puts, gets and deletes")
    func basics() {
        var replica = Replica()
        #expect(replica.get("k") == .absent)
        #expect(replica.apply(.put(key: "k", value: "v")) == .done)
        #expect(replica.get("k") == .value("v"))
        #expect(replica.apply(.get(key: "k")) == .value("v"))
        #expect(replica.apply(.put(key: "k", value: "longer")) == .done)
        #expect(replica.get("k") == .value("longer"))
        #expect(replica.store.count == 1)
        #expect(replica.apply(.delete(key: "k")) == .integer(1))
        #expect(replica.apply(.delete(key: "k")) == .integer(0))
        #expect(replica.get("k") == .absent)
        #expect(replica.store.count == 0)
    }

    @Test("compare-and-set writes only if the expected value matches")
    func compareAndSet() {
        var replica = Replica()
        #expect(replica.apply(.compareAndSet(key: "k", expected: "a", value: "b")) == .integer(0))
        #expect(replica.apply(.compareAndSet(key: "k", expected: Bytes(), value: "b")) == .integer(0))
        #expect(replica.get("k") == .absent)
        #expect(replica.apply(.compareAndSet(key: "k", expected: nil, value: "a")) == .integer(1))
        #expect(replica.apply(.compareAndSet(key: "k", expected: nil, value: "x")) == .integer(0))
        #expect(replica.apply(.compareAndSet(key: "k", expected: "x", value: "y")) == .integer(0))
        #expect(replica.get("k") == .value("a"))
        #expect(replica.apply(.compareAndSet(key: "k", expected: "a", value: "b")) == .integer(1))
        #expect(replica.get("k") == .value("b"))
    }

    @Test("increments start at zero and refuse non-integers and overflow")
    func increment() {
        var replica = Replica()
        #expect(replica.apply(.increment(key: "n", by: 5)) == .integer(5))
        #expect(replica.apply(.increment(key: "n", by: -7)) == .integer(-2))
        #expect(replica.get("n") == .value("-2"))
        _ = replica.apply(.put(key: "t", value: "text"))
        #expect(replica.apply(.increment(key: "t", by: 1)).refusal != nil)
        #expect(replica.get("t") == .value("text"))
        _ = replica.apply(.put(key: "m", value: "9223372036854775807"))
        #expect(replica.apply(.increment(key: "m", by: 1)).refusal != nil)
        #expect(replica.get("m") == .value("9223372036854775807"))
        #expect(replica.apply(.increment(key: "m", by: .min)) == .integer(-1))
        _ = replica.apply(.put(key: "m", value: "-9223372036854775808"))
        #expect(replica.apply(.increment(key: "m", by: -1)).refusal != nil)
    }

    @Test("appends grow a value up to the bound and not beyond", .slow)
    func append() {
        var replica = Replica()
        #expect(replica.apply(.append(key: "l", value: "ab")) == .integer(2))
        #expect(replica.apply(.append(key: "l", value: "c")) == .integer(3))
        #expect(replica.get("l") == .value("abc"))
        let large = Bytes([UInt8](repeating: 0x78, count: KeyValueLimits.valueBytes - 3))
        #expect(replica.apply(.append(key: "l", value: large)) == .integer(Int64(KeyValueLimits.valueBytes)))
        let digest = replica.store.digest
        #expect(replica.apply(.append(key: "l", value: "d")).refusal != nil)
        #expect(replica.store.digest == digest)
    }

    @Test("the digest depends on the contents, not on their history")
    func digest() {
        var one = Replica()
        var other = Replica()
        _ = one.apply(.put(key: "a", value: "1"))
        _ = one.apply(.put(key: "b", value: "xy"))
        _ = other.apply(.append(key: "b", value: "x"))
        _ = other.apply(.put(key: "c", value: "3"))
        _ = other.apply(.append(key: "b", value: "y"))
        #expect(one.store.digest != other.store.digest)
        _ = other.apply(.delete(key: "c"))
        _ = other.apply(.increment(key: "a", by: 1))
        #expect(one.store.digest == other.store.digest)
        _ = other.apply(.put(key: "a", value: "2"))
        #expect(one.store.digest != other.store.digest)
    }
}

@Suite("Sessions of the key-value store")
struct KeyValueSessionTests {
    private let increment = KeyValueCommand.increment(key: "n", by: 1)

    @Test("a command that is sent again is answered again and not applied again")
    func duplicates() {
        var replica = Replica()
        let session = replica.openSession()
        #expect(replica.apply(increment, in: session, 1) == .integer(1))
        #expect(replica.apply(increment, in: session, 1) == .integer(1))
        #expect(replica.apply(increment, in: session, 3) == .integer(2))
        #expect(replica.apply(increment, in: session, 2) == .integer(3))
        #expect(replica.apply(increment, in: session, 3) == .integer(2))
        #expect(replica.get("n") == .value("3"))
    }

    @Test("a repeated command gets its cached refusal")
    func refusals() {
        var replica = Replica()
        let session = replica.openSession()
        _ = replica.apply(.put(key: "n", value: "text"))
        let first = replica.apply(increment, in: session, 1)
        #expect(first.refusal != nil)
        _ = replica.apply(.delete(key: "n"))
        #expect(replica.apply(increment, in: session, 1) == first)
        #expect(replica.get("n") == .absent)
    }

    @Test("two sessions number their commands independently")
    func apart() {
        var replica = Replica()
        let one = replica.openSession()
        let other = replica.openSession()
        #expect(one != other)
        #expect(replica.apply(increment, in: one, 1) == .integer(1))
        #expect(replica.apply(increment, in: other, 1) == .integer(2))
    }

    @Test("a command below the acknowledged ones is refused, and its answer is gone")
    func acknowledged() {
        var replica = Replica()
        let session = replica.openSession()
        for sequence in 1...5 { _ = replica.apply(increment, in: session, UInt64(sequence)) }
        #expect(replica.apply(increment, in: session, 6, below: 4) == .integer(6))
        #expect(replica.store.sessions.sessions[0].answers.map(\.sequence) == [4, 5, 6])
        #expect(replica.apply(increment, in: session, 3).refusal != nil)
        #expect(replica.apply(increment, in: session, 4) == .integer(4))
        #expect(replica.get("n") == .value("6"))
    }

    @Test("a command can't acknowledge its own answer")
    func selfAcknowledged() {
        var replica = Replica()
        let session = replica.openSession()
        #expect(replica.apply(increment, in: session, 2, below: 100) == .integer(1))
        #expect(replica.apply(increment, in: session, 2, below: 100) == .integer(1))
        #expect(replica.get("n") == .value("1"))
    }

    @Test("a session has a window of commands in flight, and one beyond it is refused without effect")
    func window() {
        var replica = Replica()
        let session = replica.openSession()
        let window = SessionLimits.window
        #expect(replica.apply(increment, in: session, window) == .integer(1))
        #expect(replica.apply(increment, in: session, window + 1) == .refused(.overloaded))
        #expect(replica.apply(increment, in: session, .max) == .refused(.overloaded))
        #expect(replica.apply(increment, in: session, window + 1, below: 2) == .integer(2))
        #expect(replica.get("n") == .value("2"))
    }

    @Test("numbers at the end of their range don't trap")
    func extremes() {
        var replica = Replica()
        let session = replica.openSession()
        #expect(replica.apply(increment, in: session, .max, below: .max) == .integer(1))
        #expect(replica.apply(increment, in: session, .max, below: .max) == .integer(1))
        replica.store.advance(toReplicatedMilliseconds: .max)
        #expect(replica.apply(increment, in: session, .max, below: .max) == .refused(.sessionExpired))
        let late = replica.openSession()
        replica.store.advance(toReplicatedMilliseconds: .max)
        #expect(replica.apply(increment, in: late, 1) == .integer(2))
    }

    @Test("a session that is silent for too long expires by replicated time, an active one doesn't")
    func expiry() {
        var replica = Replica()
        replica.store.advance(toReplicatedMilliseconds: 1_000)
        let silent = replica.openSession()
        let active = replica.openSession()
        replica.store.advance(toReplicatedMilliseconds: 31_000)
        #expect(replica.apply(increment, in: active, 1) == .integer(1))
        replica.store.advance(toReplicatedMilliseconds: 1_000 + SessionLimits.expiryMilliseconds)
        #expect(replica.store.sessions.sessions.count == 2)
        replica.store.advance(toReplicatedMilliseconds: 1_001 + SessionLimits.expiryMilliseconds)
        #expect(replica.apply(increment, in: silent, 1) == .refused(.sessionExpired))
        #expect(replica.apply(increment, in: active, 1) == .integer(1))
        #expect(replica.get("n") == .value("1"))
    }

    @Test("replicated time never goes back")
    func time() {
        var replica = Replica()
        replica.store.advance(toReplicatedMilliseconds: 5_000)
        replica.store.advance(toReplicatedMilliseconds: 4_000)
        #expect(replica.store.replicatedMilliseconds == 5_000)
    }

    @Test("an unknown session is refused")
    func unknown() {
        var replica = Replica()
        #expect(replica.apply(increment, in: SessionID(7), 1) == .refused(.sessionExpired))
        #expect(replica.get("n") == .absent)
    }

    @Test("the number of sessions is limited")
    func tooMany() {
        var table = SessionTable<KeyValueResponse>()
        for index in 1...SessionLimits.sessions {
            guard table.open(at: LogIndex(UInt64(index)), now: 0) != nil else {
                Issue.record("session \(index) was refused")
                return
            }
        }
        #expect(table.open(at: LogIndex(1 << 20), now: 0) == nil)
        #expect(table.sessions.count == SessionLimits.sessions)
    }
}

import ByteCoding
import Consensus
import KeyValue
import Locking
import ProtocolKit
import Workload

/// Updates values of a replicated store without a lock: reads, computes, and writes only if nothing has changed
/// meanwhile (Kung & Robinson 1981). Otherwise it retries after a random pause.
///
/// The update is an increment. The store could do that by itself. Here the client computes the new value, as it would
/// while it holds a lock.
public struct OptimisticClient: ProtocolClient, Sendable {
    public typealias Node = Raft<KeyValueStore>
    public typealias Operation = KeyValueCommand
    public typealias Result = KeyValueResponse

    private typealias Store = KeyValueClient<Node>

    private enum Stage: Sendable {
        case free
        /// An operation that is passed to the store unchanged.
        case plain
        case reading
        /// The write of the new value is in flight.
        case writing(Int64)
        case pausing(until: UInt64)
    }

    private struct Update: Sendable {
        var operation: OperationID
        var command: KeyValueCommand
        var deadline: UInt64
        var stage: Stage
        var attempts = 0
    }

    /// The store's client has timers of its own, with small numbers.
    private static let timer = TimerID(16)

    private var store: Store
    private let comparesValues: Bool
    private let pause: RandomPause
    private let timeout: UInt64
    private var random = SeededGenerator(seed: 0)
    /// The operations in progress. Their indices serve as operation IDs for the store's client.
    private var updates = SlotArray<Update>()

    /// - Parameter comparesValues: whether a value is written only if it is still the one that was read.
    init(store: KeyValueClient<Node>, pause: RandomPause, timeoutNanoseconds: UInt64, comparesValues: Bool) {
        self.store = store
        self.pause = pause
        timeout = timeoutNanoseconds
        self.comparesValues = comparesValues
    }

    public mutating func step(
        _ input: consuming ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>
    ) {
        switch input {
        case .start(let seed):
            random = SeededGenerator(seed: seed)
            ask(.start(seed: seed), now, &effects)
        case .invoke(let id, let command): begin(id, command, now, &effects)
        case .response(let response, let request, let server):
            ask(.response(response, to: request, from: server), now, &effects)
        case .notice(let notice, let server): ask(.notice(notice, from: server), now, &effects)
        case .connected(let server): ask(.connected(server), now, &effects)
        case .unreachable(let server): ask(.unreachable(server), now, &effects)
        case .disconnected(let server): ask(.disconnected(server), now, &effects)
        case .timer(Self.timer): endPauses(now, &effects)
        case .timer(let timer): ask(.timer(timer), now, &effects)
        }
    }

    /// Steps the store's client, and carries its effects out.
    private mutating func ask(_ input: consuming ClientInput<Store>, _ now: Now, _ effects: inout ClientEffects<Self>) {
        var storeEffects = ClientEffects<Store>()
        store.step(input, at: now, effects: &storeEffects)
        for effect in storeEffects.list {
            switch effect {
            case .request(let request, let id, let server): effects.request(request, id: id, to: server)
            case .complete(let id, let completion): answered(Int(id.rawValue), completion, now, &effects)
            case .setTimer(let timer, let deadline): effects.setTimer(timer, at: deadline)
            case .cancelTimer(let timer): effects.cancelTimer(timer)
            }
        }
    }

    private mutating func begin(
        _ id: OperationID, _ command: KeyValueCommand, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        var (stage, first) = (Stage.plain, command)
        if case .increment(let key, _) = command { (stage, first) = (.reading, .get(key: key)) }
        let update = Update(operation: id, command: command, deadline: now.monotonic + timeout, stage: stage)
        let place = updates.insert(update)
        ask(.invoke(OperationID(UInt64(place)), first), now, &effects)
    }

    /// An operation of the store has ended.
    private mutating func answered(
        _ place: Int, _ completion: Completion<KeyValueResponse>, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        switch (updates[place].stage, completion) {
        case (.reading, .answered(.value(let value))): write(place, over: value, now, &effects)
        case (.reading, .answered(.absent)): write(place, over: nil, now, &effects)
        case (.reading, .answered): end(place, .failed(.malformedAnswer), &effects)
        // A read has no effect.
        case (.reading, .failed(let error)), (.reading, .indeterminate(let error)):
            end(place, .failed(error), &effects)
        case (.writing(let number), .answered(let response)) where response == (comparesValues ? .integer(1) : .done):
            end(place, .answered(.integer(number)), &effects)
        case (.writing, .answered(.integer(0))) where comparesValues: beginAgain(place, now, &effects)
        case (.writing, .answered): end(place, .indeterminate(.malformedAnswer), &effects)
        default: end(place, completion, &effects)
        }
    }

    /// Writes the sum if the value is still the one that was read.
    private mutating func write(
        _ place: Int, over expected: Bytes?, _ now: Now, _ effects: inout ClientEffects<Self>
    ) {
        guard case .increment(let key, let amount) = updates[place].command else { return }
        guard let number = Int64(expected?.text ?? "0") else { return end(place, .failed(.rejected), &effects) }
        let (sum, overflows) = number.addingReportingOverflow(amount)
        guard !overflows else { return end(place, .failed(.rejected), &effects) }
        updates[place].stage = .writing(sum)
        let value = Bytes("\(sum)")
        let command: KeyValueCommand =
            comparesValues ? .compareAndSet(key: key, expected: expected, value: value) : .put(key: key, value: value)
        ask(.invoke(OperationID(UInt64(place)), command), now, &effects)
    }

    /// Schedules a retry after a failed compare-and-set.
    private mutating func beginAgain(_ place: Int, _ now: Now, _ effects: inout ClientEffects<Self>) {
        guard now.monotonic < updates[place].deadline else { return end(place, .failed(.timedOut), &effects) }
        updates[place].attempts += 1
        updates[place].stage = .pausing(until: now.monotonic + pause.draw(after: updates[place].attempts, &random))
        setTimer(&effects)
    }

    private mutating func endPauses(_ now: Now, _ effects: inout ClientEffects<Self>) {
        for place in updates.indices {
            guard case .pausing(let end) = updates[place].stage, end <= now.monotonic,
                case .increment(let key, _) = updates[place].command
            else { continue }
            updates[place].stage = .reading
            ask(.invoke(OperationID(UInt64(place)), .get(key: key)), now, &effects)
        }
        setTimer(&effects)
    }

    /// Sets the one timer to the end of the first pause.
    private func setTimer(_ effects: inout ClientEffects<Self>) {
        let ends = updates.lazy.compactMap { if case .pausing(let end) = $0.stage { end } else { nil } }
        if let first = ends.min() { effects.setTimer(Self.timer, at: first) }
    }

    private mutating func end(
        _ place: Int, _ completion: Completion<KeyValueResponse>, _ effects: inout ClientEffects<Self>
    ) {
        effects.complete(updates[place].operation, completion)
        updates[place].stage = .free
        updates.free(place)
    }
}

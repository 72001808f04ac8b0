import ByteCoding
import ProtocolKit

/// A command that a data node has sent to the name nodes. Each can be repeated.
struct Call: Sendable {
    enum Purpose: Sendable {
        /// - Parameter writing: the bytes of a client that opens, appends and closes in one command.
        case open(RequestToken, writing: Bytes?)
        case commit(lease: UInt64)
        case locate(FileRead)
    }

    let purpose: Purpose
    let payload: Bytes
    let deadline: UInt64
    /// When it is sent again.
    var due = UInt64(0)
}

extension DataNode {
    mutating func call(
        _ command: NameCommand, for purpose: Call.Purpose, until deadline: UInt64, at now: UInt64,
        effects: inout Effects
    ) {
        let number = uniqueNumber()
        calls[number] = Call(purpose: purpose, payload: command.encoded(), deadline: deadline)
        send(call: number, at: now, effects: &effects)
    }

    private mutating func send(call number: UInt64, at now: UInt64, effects: inout Effects) {
        guard var call = calls[number] else { return }
        call.due = now + options.heartbeatNanoseconds
        calls[number] = call
        effects.send(.call(number, call.payload), to: leader)
    }

    /// Takes a name node for the leader, and sends it the calls that went to others.
    mutating func follow(_ node: NodeID, at now: UInt64, effects: inout Effects) {
        hasHeardLeader = true
        guard node != leader else { return }
        leader = node
        for number in calls.keys.sorted() { send(call: number, at: now, effects: &effects) }
    }

    mutating func take(
        _ answer: FileResponse.Answer, ofCall number: UInt64, from node: NodeID, at now: UInt64, effects: inout Effects
    ) {
        switch answer {
        case .refused(.redirect(let other)):
            // The call follows with the next heartbeat, so that two nodes can't send it back and forth.
            if node == leader, other.rawValue < options.nameNodes { leader = other }
        case .refused(.noLeader): break
        default:
            guard let call = calls.removeValue(forKey: number) else { return }
            finish(call.purpose, with: answer, at: now, effects: &effects)
        }
    }

    mutating func reviewCalls(at now: UInt64, effects: inout Effects) {
        for number in calls.keys.sorted() {
            guard let call = calls[number], call.due <= now else { continue }
            guard call.deadline <= now else {
                send(call: number, at: now, effects: &effects)
                continue
            }
            calls[number] = nil
            finish(call.purpose, with: nil, at: now, effects: &effects)
        }
    }

    /// - Parameter answer: nil if none came in time.
    private mutating func finish(
        _ purpose: Call.Purpose, with answer: FileResponse.Answer?, at now: UInt64, effects: inout Effects
    ) {
        switch purpose {
        case .open(let token, let data): opened(answer ?? .noLease, writing: data, token, at: now, effects: &effects)
        case .commit(let lease): committed(answer ?? .noLease, under: lease, at: now, effects: &effects)
        case .locate(let read): located(answer ?? .refused(.noLeader), read, at: now, effects: &effects)
        }
    }
}

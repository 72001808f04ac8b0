import ByteCoding
import ProtocolKit
import RESP

extension SystemUnderTest {
    /// Steps a client and performs its effects.
    @inlinable @inline(never)
    func step(client index: Int, _ event: ClientEvent, cause: Cause, in engine: Engine) {
        do {
            let input = try input(event, of: index, engine)
            engine.steps &+= 1
            if engine.trace.isOn { engine.note(input, ofClient: index) }
            let now = engine.time(ofClient: index)
            clientEffects.keepsNextApart = true
            clients[index].step(consume input, at: now, effects: &clientEffects)
        } catch {
            return engine.violate(unreadable: event, at: "client", index, error)
        }
        while let server = clientEffects.disconnections.popLast() { engine.disconnect(client: index, from: server) }
        guard !clientEffects.rest.isEmpty else {
            if let effect = clientEffects.first.take() { carryOut(effect, of: index, cause: cause, in: engine) }
            return
        }
        // An effect may cause another step, which needs an empty buffer.
        var list: [ClientEffect<Client>] = []
        swap(&list, &clientEffects.rest)
        list.reverseByMoving()
        if let effect = clientEffects.first.take() { carryOut(effect, of: index, cause: cause, in: engine) }
        while !list.isEmpty { carryOut(list.removeLast(), of: index, cause: cause, in: engine) }
        swap(&list, &clientEffects.rest)
    }

    @inlinable @inline(never)
    func carryOut(_ effect: consuming ClientEffect<Client>, of index: Int, cause: Cause, in engine: Engine) {
        switch consume effect {
        case .request(let request, let id, let server):
            writer.removeAll()
            request.encode(into: &writer)
            engine.request(engine.buffers.copy(writer.readable), id: id, from: index, to: server, cause: cause)
        case .complete(let operation, let completion):
            guard let user = engine.user(ending: operation, at: index) else { break }
            complete(user, completion, cause: cause, in: engine)
        case .setTimer(let timer, let deadline): engine.setClientTimer(timer, deadline, index)
        case .cancelTimer(let timer): engine.cancelClientTimer(timer, index)
        }
    }

    @inlinable
    func input(_ event: ClientEvent, of index: Int, _ engine: Engine) throws -> ClientInput<Client> {
        switch event {
        case .start(let seed):
            // A restarted client has no state.
            clients[index] = makeClient(index)
            return .start(seed: seed)
        case .invoke(let next, let user): return .invoke(engine.users[user].operation, begin(next, user, engine))
        case .response(let bytes, let id, let server):
            return .response(try response(bytes, engine), to: id, from: server)
        case .notice(let bytes, let server): return .notice(try response(bytes, engine), from: server)
        case .connected(let server): return .connected(server)
        case .unreachable(let server): return .unreachable(server)
        case .disconnected(let server): return .disconnected(server)
        case .timer(let timer): return .timer(timer)
        }
    }

    @inlinable
    func begin(_ next: NextOperation, _ user: Int, _ engine: Engine) -> ProvidedService.Operation {
        let operation: ProvidedService.Operation
        switch next {
        case .scripted(let place): operation = engine.phase == .prologue ? prologue[place] : epilogue[place]
        case .followUp: operation = users[user].followUp.take() ?? users[user].source.next()
        case .drawn: operation = users[user].source.next()
        case .twin(let other): operation = users[other].operation ?? users[user].source.next()
        }
        users[user].operation = operation
        if engine.isMeasured { engine.noteAttempt(of: user, kind: ProvidedService.kind(of: operation)) }
        return operation
    }

    @inlinable
    func response(_ bytes: Bytes, _ engine: Engine) throws -> Node.Response {
        try bytes.withUnsafeBytes { region in
            if let refusal = engine.refusals.refusal(in: region) { return .refusal(refusal) }
            guard let (value, consumed) = try RESPValue.parse(region), consumed == region.count else {
                throw WireError.invalid(what: "value")
            }
            if case .error(let line) = value { return .refusal(Refusal(errorLine: line)) }
            guard let response = Node.Response(value) else { throw WireError.invalid(what: "answer") }
            return response
        }
    }

    /// Records the completion of a user's operation and schedules the next one.
    @inlinable
    func complete(_ user: Int, _ completion: Completion<Client.Result>, cause: Cause, in engine: Engine) {
        guard let operation = users[user].operation.take() else { return }
        let note = ProvidedService.note(of: operation)
        if case .answered(let result) = completion, !ProvidedService.fits(result, note) {
            users[user].operation = operation
            return complete(user, .indeterminate(.malformedAnswer), cause: cause, in: engine)
        }
        if completion.isMalformed { malformedAnswers += 1 }
        if engine.isMeasured, engine.repeats(user, after: ProvidedService.ending(of: completion)) {
            users[user].followUp = operation
            return
        }
        let client = user / options.usersPerClient
        judge.record(
            client: client, user: user, note: note, completion: completion, sent: engine.users[user].sent,
            received: engine.now)
        if engine.trace.isOn { engine.note(end: completion, of: operation, client: client, user: user) }
        var pause: UInt64?
        if engine.takesFollowUps, let (next, delay) = users[user].source.followUp(note, completion) {
            users[user].followUp = next
            pause = delay
        }
        var (isAnswered, isKnown) = (false, true)
        var outcome: String?
        switch completion {
        case .answered(let result):
            isAnswered = true
            if options.countsCosts { outcome = ProvidedService.outcome(of: result) }
        case .failed: break
        case .indeterminate: isKnown = false
        }
        if options.countsCosts {
            engine.meter.end(
                kind: ProvidedService.kind(of: operation), outcome: outcome, isAnswered: isAnswered, cause: cause,
                sent: engine.users[user].sent, received: engine.now)
        }
        engine.endOperation(user, isAnswered: isAnswered, isKnown: isKnown, followUpAfter: pause)
    }
}

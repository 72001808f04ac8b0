import ByteCoding
import ProtocolKit
import RESP

/// The nodes of a simulated run, with their invariants. Systems with the same type of node share this code.
@usableFromInline
final class NodesUnderTest<Node: ProtocolNode> {
    @usableFromInline let makeNode: (NodeID, _ members: [NodeID]) -> Node
    @usableFromInline let options: SimulationOptions
    @usableFromInline let nodes: NodeStore<Node>
    @exclusivity(unchecked) @usableFromInline var effects: OwnedArray<Effects<Node>>
    @usableFromInline let invariants: InvariantChain<Node>?
    /// The same, for a step that counts no reference.
    @usableFromInline let firstInvariant: Unmanaged<InvariantChain<Node>>?
    @exclusivity(unchecked) @usableFromInline var writer = ByteWriter(capacity: 4096)
    @usableFromInline let parser = RESPCommandParser()

    init(
        options: SimulationOptions, invariants: [InvariantCheck<Node>],
        makeNode: @escaping (NodeID, _ members: [NodeID]) -> Node
    ) {
        (self.options, self.makeNode) = (options, makeNode)
        nodes = NodeStore(count: options.nodes)
        effects = OwnedArray(Array(repeating: Effects(), count: options.nodes))
        self.invariants = InvariantChain(invariants)
        firstInvariant = self.invariants.map { .passUnretained($0) }
    }

    /// Steps a node, checks the invariants, and carries out the step's effects.
    @inlinable @inline(never)
    func step(_ index: Int, _ event: NodeEvent, cause: Cause, in engine: Engine) {
        if case .passEnded = event {
            // Half of all inputs are this one. As a constant, it is neither built nor destroyed.
            hand(.passEnded, to: index, cause: cause, in: engine)
        } else {
            do {
                // Don't pass the input as an optional: that costs as much as a short step.
                let input = try input(event, of: index, engine)
                engine.steps &+= 1
                if engine.trace.isOn { engine.note(event, ofNode: index) }
                if let observe = options.observesInput { observe(index, input) }
                hand(input, to: index, cause: cause, in: engine)
                discard(consume input)
            } catch {
                return engine.violate(unreadable: event, at: "node", index, error)
            }
        }
        if let (name, message) = InvariantChain.broken(from: firstInvariant, nodes.states, changed: index) {
            return engine.violate(name, message)
        }
        if !effects[index].list.isEmpty { engine.withHost(index) { perform(index, $0, cause: cause, engine) } }
    }

    @inlinable @inline(__always)
    func hand(_ input: Input<Node>, to index: Int, cause: Cause, in engine: Engine) {
        let allocated = options.countsCosts ? engine.meter.beforeStep() : 0
        nodes[index].step(input, at: engine.time(ofNode: index), effects: &effects[index])
        if options.countsCosts { engine.meter.countAllocatedBytes(since: allocated, cause) }
    }

    /// Destroys the frequent inputs by their own types. The compiler would go through the metadata of `Input`.
    @inlinable @inline(__always)
    func discard(_ input: consuming Input<Node>) {
        switch consume input {
        case .message(let message, _): withExtendedLifetime(message) {}
        case .request(let request, _): withExtendedLifetime(request) {}
        default: break
        }
    }

    @inlinable
    func input(_ event: NodeEvent, of index: Int, _ engine: Engine) throws -> Input<Node> {
        switch event {
        case .start(let recovery):
            let members = engine.members
            nodes.start(index, makeNode(members[index], members), incarnation: recovery.incarnation)
            return .start(recovery)
        case .message(let bytes, let peer): return .message(try message(bytes), from: peer)
        case .request(let bytes, let token): return .request(try request(bytes), token)
        case .clientGone(let connection): return .clientGone(connection)
        case .timer(let timer): return .timer(timer)
        case .linkUp(let peer): return .linkUp(peer)
        case .linkDown(let peer): return .linkDown(peer)
        case .persisted(let ticket): return .persisted(through: ticket)
        case .snapshotRead(let part): return .snapshotRead(part)
        case .passEnded: return .passEnded
        }
    }

    @inlinable
    func message(_ bytes: Bytes) throws(WireError) -> Node.Message {
        try bytes.withUnsafeBytes { (region) throws(WireError) in
            var reader = ByteReader(region)
            let message = try Node.Message(from: &reader)
            try reader.expectEnd()
            return message
        }
    }

    @inlinable
    func request(_ bytes: Bytes) throws -> Node.Request {
        try bytes.withUnsafeBytes { region in
            guard case .command(let command, region.count) = try parser.parse(region) else {
                throw WireError.invalid(what: "command")
            }
            return try Node.Request(command)
        }
    }

    @inlinable
    func perform(_ index: Int, _ host: Host, cause: Cause, _ engine: Engine) {
        var list: [Effect<Node>] = []
        swap(&list, &effects[index].list)
        // Popping from the end moves the effects instead of copying them.
        list.reverseByMoving()
        while !list.isEmpty {
            switch list.removeLast() {
            case .send(let message, let peer, let ticket):
                writer.removeAll()
                message.encode(into: &writer)
                let isOverhead = Node.isLinkOverhead(message)
                engine.say(
                    .message(engine.buffers.copy(writer.readable), to: peer, isOverhead: isOverhead), after: ticket,
                    index, host, cause: cause
                )
            case .reply(let response, let token, let ticket):
                engine.say(.reply(encoded(response, engine), to: token), after: ticket, index, host, cause: cause)
            case .notify(let notice, let connection, let ticket):
                engine.say(.notice(encoded(notice, engine), to: connection), after: ticket, index, host, cause: cause)
            case .reach(let point):
                // If the node is killed here, its remaining effects are dropped.
                if engine.reach(point, index, host) { list.removeAll(keepingCapacity: true) }
            case .disconnect(let connection): engine.disconnect(connection, by: index)
            case .append(let record): engine.persist(.append(record), index, host, cause: cause)
            case .truncateSuffix(let from): engine.persist(.truncateSuffix(from), index, host, cause: cause)
            case .discardPrefix(let through): engine.persist(.discardPrefix(through), index, host, cause: cause)
            case .writeHardState(let state): engine.persist(.hardState(state), index, host, cause: cause)
            case .beginSnapshot(let mark): engine.beginSnapshot(mark, host)
            case .writeSnapshot(let data): engine.writeSnapshot(data, index, host)
            case .commitSnapshot: engine.commitSnapshot(index, host, cause: cause)
            case .readSnapshot(let transfer, let offset, let maximumBytes):
                host.waitingReads.append((transfer, offset, maximumBytes))
            case .setTimer(let timer, let deadline): engine.setTimer(timer, deadline, index, host)
            case .cancelTimer(let timer): host.timers.cancel(timer)
            case .count(let event, let times): engine.coverage.events[Int(event.rawValue)] &+= times
            case .halt(let reason): host.haltReason = host.haltReason ?? reason
            }
        }
        swap(&list, &effects[index].list)
        if !effects[index].ownCounts.isEmpty {
            engine.coverage.ownEvents.merge(effects[index].ownCounts, uniquingKeysWith: &+)
            effects[index].ownCounts.removeAll(keepingCapacity: true)
        }
        assert(host.ticketsIssued == effects[index].lastTicket.rawValue, "tickets are counted apart")
        engine.endEffects(index, host)
    }

    @inlinable
    func encoded(_ response: Node.Response, _ engine: Engine) -> Bytes {
        if let refusal = response.refusal { return engine.refusals.text(of: refusal) }
        writer.removeAll()
        response.encode(into: &writer)
        return writer.bytes()
    }
}

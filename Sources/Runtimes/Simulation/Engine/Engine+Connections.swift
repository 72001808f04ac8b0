import ByteCoding
import ProtocolKit
import Workload

extension Engine {
    /// Sends a client's request, connecting first if there is no connection.
    @usableFromInline
    func request(_ request: consuming Bytes, id: RequestID, from client: Int, to server: NodeID, cause: Cause) {
        let node = Int(server.rawValue)
        guard node < members.count else {
            violate("contract", "client \(client) asks node \(server), which isn't there")
            return
        }
        let place = client * members.count + node
        if current[place] < 0 {
            current[place] = connections.count
            hosts[node].connections.append(connections.count)
            connections.append(SimulatedConnection(client: client, node: node))
            queue.push(
                .clientConnect, at: now &+ drawClientDelay(place) &* 2, target: 0, payload: UInt32(current[place]))
        }
        let number = current[place]
        if connections[number].isConnecting {
            connections[number].wait(with: request, id: id, cause: cause)
        } else {
            send(request, id: id, by: number, cause: cause)
        }
    }

    /// The index of a connection in the tables by client and node.
    func place(of number: Int) -> Int {
        connections[number].client &* members.count &+ connections[number].node
    }

    func send(_ request: consuming Bytes, id: RequestID, by number: Int, cause: Cause) {
        if options.countsCosts { meter.countClientMessage(request.count, cause) }
        let delay = drawClientDelay(place(of: number))
        let arrival = max(now &+ delay, connections[number].lastArrivalAtNode)
        connections[number].lastArrivalAtNode = arrival
        let slot = requests.insert(
            ClientFlight(content: contents.insert(consume request), id: id, connection: number, cause: cause.hop))
        queue.push(.request, at: arrival, target: 0, payload: slot)
    }

    func requestArrived(_ slot: UInt32) {
        let flight = requests.take(slot)
        let content = contents.take(flight.content)
        let number = flight.connection
        guard connections[number].isOpenAtNode, !connections[number].isCut else { return }
        guard let id = flight.id else { return }
        let sequence = connections[number].admit(id)
        let token = RequestToken(connection: ConnectionID(UInt64(number) + 1), sequence: sequence)
        if measured.surroundings.capacity != nil {
            return queueRequest(content, token, at: connections[number].node)
        }
        let event = NodeEvent.request(consume content, token)
        deliver(event, to: connections[number].node, cause: flight.cause)
        if case .request(let bytes, _) = consume event { buffers.keep(bytes) }
    }

    /// Records a node's response and sends all responses that are ready, in request order.
    func answer(_ response: consuming Bytes, from node: Int, to token: RequestToken, cause: Cause) {
        if token.connection == Self.operatorConnection { return noteAnswerToOrder(response, to: token, from: node) }
        let number = Int(truncatingIfNeeded: token.connection.rawValue) - 1
        guard isConnection(number, of: node), connections[number].isOpenAtNode else { return }
        if let id = connections[number].settleAtOnce(token.sequence) {
            return send(consume response, id: id, toClientOf: number, cause: cause)
        }
        guard connections[number].settle(token.sequence, consume response, cause: cause) else {
            violate("contract", "node \(node) answers request \(token.sequence) of \(token.connection) twice")
            return
        }
        while let next = connections[number].nextAnswer() {
            send(next.response, id: next.id, toClientOf: number, cause: next.cause)
            while let notice = connections[number].nextNotice() {
                send(notice.content, id: nil, toClientOf: number, cause: notice.cause)
            }
        }
    }

    /// Sends a notice after the node's earlier responses.
    func notify(_ notice: Bytes, from node: Int, to id: ConnectionID, cause: Cause) {
        let number = Int(truncatingIfNeeded: id.rawValue) - 1
        guard isConnection(number, of: node), connections[number].isOpenAtNode else { return }
        let behind = connections[number].firstUnanswered + connections[number].answersWaiting
        connections[number].notices.append((behind, notice, cause))
        while let notice = connections[number].nextNotice() {
            send(notice.content, id: nil, toClientOf: number, cause: notice.cause)
        }
    }

    private func send(_ content: consuming Bytes, id: RequestID?, toClientOf number: Int, cause: Cause) {
        if options.countsCosts { meter.countClientMessage(content.count, cause) }
        let arrival = max(now &+ drawClientDelay(place(of: number)), connections[number].lastArrivalAtClient)
        connections[number].lastArrivalAtClient = arrival
        let slot = responses.insert(
            ClientFlight(content: contents.insert(consume content), id: id, connection: number, cause: cause.hop))
        queue.push(.response, at: arrival, target: 0, payload: slot)
    }

    /// Whether a node owns a connection. If not, the node has violated its contract.
    private func isConnection(_ number: Int, of node: Int) -> Bool {
        if connections.indices.contains(number), connections[number].node == node { return true }
        violate("contract", "node \(node) uses connection \(number + 1), which isn't its own")
        return false
    }

    func responseArrived(_ slot: UInt32) {
        let flight = responses.take(slot)
        let content = contents.take(flight.content)
        let number = flight.connection
        guard connections[number].isOpenAtClient, !connections[number].isCut else { return }
        let server = members[connections[number].node]
        guard let id = flight.id else {
            return stepClient(self, connections[number].client, .notice(content, from: server), flight.cause)
        }
        stepClient(self, connections[number].client, .response(consume content, to: id, from: server), flight.cause)
    }

    func clientConnect(_ number: Int) {
        guard connections[number].isConnecting else { return }
        let place = place(of: number)
        guard hosts[connections[number].node].isUp, !isClientBlocked[place] else {
            // The attempt is refused at once if the node is down, and times out during a partition.
            let delay = isClientBlocked[place] ? 1 + options.network.detectionNanoseconds : 1
            queue.push(.clientDown, at: now + delay, target: 0, payload: UInt32(number))
            return
        }
        connections[number].isConnecting = false
        connections[number].isOpenAtClient = true
        connections[number].isOpenAtNode = true
        let waiting = connections[number].waiting
        connections[number].waiting = []
        for item in waiting { send(item.request, id: item.id, by: number, cause: item.cause) }
        stepClient(self, connections[number].client, .connected(members[connections[number].node]), Cause())
    }

    /// Breaks a client's connection. Both ends notice after a delay.
    @inline(__always)
    func breakConnection(_ number: Int, cutsFlight: Bool, isSlow: Bool) {
        guard connections[number].isOpenAtNode || connections[number].isOpenAtClient, !connections[number].isCut else {
            return
        }
        breakOpenConnection(number, cutsFlight: cutsFlight, isSlow: isSlow)
    }

    @inline(never)
    private func breakOpenConnection(_ number: Int, cutsFlight: Bool, isSlow: Bool) {
        if cutsFlight { connections[number].isCut = true }
        coverage.clientsDisconnected += 1
        let place = place(of: number)
        let bound =
            isSlow ? options.network.detectionNanoseconds : network.delay.typical + clientDistance[place]
        if connections[number].isOpenAtClient {
            let time = max(now + 1 + clientRandom[place].below(bound + 1), connections[number].lastArrivalAtClient + 1)
            queue.push(.clientDown, at: time, target: 0, payload: UInt32(number))
        }
        if !hosts[connections[number].node].isUp {
            connections[number].isOpenAtNode = false
        } else if connections[number].isOpenAtNode {
            let time = max(now + 1 + clientRandom[place].below(bound + 1), connections[number].lastArrivalAtNode + 1)
            queue.push(.clientGone, at: time, target: 0, payload: UInt32(number))
        }
    }

    /// Closes a connection at the node's request.
    @usableFromInline
    func disconnect(_ connection: ConnectionID, by node: Int) {
        let number = Int(truncatingIfNeeded: connection.rawValue) - 1
        guard isConnection(number, of: node) else { return }
        breakConnection(number, cutsFlight: false, isSlow: false)
    }

    /// Closes a connection at the client's request. Requests that are on their way still arrive.
    @usableFromInline
    func disconnect(client: Int, from server: NodeID) {
        guard Int(server.rawValue) < members.count else { return }
        let number = current[client * members.count + Int(server.rawValue)]
        guard number >= 0 else { return }
        closeAtClient(number)
        breakConnection(number, cutsFlight: false, isSlow: false)
    }

    /// Closes the client's end of a connection.
    func closeAtClient(_ number: Int) {
        connections[number].isConnecting = false
        connections[number].isOpenAtClient = false
        connections[number].waiting = []
        if current[place(of: number)] == number { current[place(of: number)] = -1 }
    }

    func clientNoticesEnd(_ number: Int) {
        guard connections[number].isConnecting || connections[number].isOpenAtClient else { return }
        let wasMade = connections[number].isOpenAtClient
        closeAtClient(number)
        let server = members[connections[number].node]
        stepClient(self, connections[number].client, wasMade ? .disconnected(server) : .unreachable(server), Cause())
    }

    func nodeNoticesEnd(_ number: Int) {
        guard connections[number].isOpenAtNode else { return }
        connections[number].isOpenAtNode = false
        deliver(.clientGone(ConnectionID(UInt64(number) + 1)), to: connections[number].node, cause: Cause())
    }
}

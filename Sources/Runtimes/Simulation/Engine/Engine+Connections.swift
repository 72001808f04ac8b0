import ByteCoding
import ProtocolKit
import Workload

extension Engine {
    /// Sends a client's request, connecting first if there is no connection.
    @usableFromInline
    func request(_ request: Bytes, id: RequestID, from client: Int, to server: NodeID, cause: Cause) {
        let node = Int(server.rawValue)
        guard node < members.count else {
            violate("contract", "client \(client) asks node \(server), which isn't there")
            return
        }
        let place = client * members.count + node
        if current[place] < 0 {
            current[place] = connections.count
            connections.append(SimulatedConnection(client: client, node: node))
            queue.push(
                .clientConnect, at: now &+ drawClientDelay(place) &* 2, target: 0, payload: UInt32(current[place]))
        }
        let connection = connections[current[place]]
        if connection.isConnecting {
            connection.waiting.append((request, id, cause))
        } else {
            send(request, id: id, by: current[place], cause: cause)
        }
    }

    /// The index of a connection in the tables by client and node.
    func place(of connection: SimulatedConnection) -> Int {
        connection.client &* members.count &+ connection.node
    }

    func send(_ request: Bytes, id: RequestID, by number: Int, cause: Cause) {
        let connection = connections[number]
        if options.countsCosts { meter.countClientMessage(request.count, cause) }
        let delay = drawClientDelay(place(of: connection))
        let arrival = max(now &+ delay, connection.lastArrivalAtNode)
        connection.lastArrivalAtNode = arrival
        let slot = requests.insert(ClientFlight(content: request, id: id, connection: number, cause: cause.hop))
        queue.push(.request, at: arrival, target: 0, payload: slot)
    }

    func requestArrived(_ slot: UInt32) {
        let flight = requests.take(slot)
        let connection = connections[flight.connection]
        guard connection.isOpenAtNode, !connection.isCut else { return }
        guard let id = flight.id else { return }
        let sequence = connection.admit(id)
        let token = RequestToken(connection: ConnectionID(UInt64(flight.connection) + 1), sequence: sequence)
        if measured.surroundings.capacity != nil { return queueRequest(flight.content, token, at: connection.node) }
        deliver(.request(flight.content, token), to: connection.node, cause: flight.cause)
    }

    /// Records a node's response and sends all responses that are ready, in request order.
    func answer(_ response: Bytes, from node: Int, to token: RequestToken, cause: Cause) {
        if token.connection == Self.operatorConnection { return noteAnswerToOrder(response, to: token, from: node) }
        let number = Int(truncatingIfNeeded: token.connection.rawValue) - 1
        guard let connection = connection(number, of: node) else { return }
        guard connection.isOpenAtNode else { return }
        guard connection.settle(token.sequence, response, cause: cause) else {
            violate("contract", "node \(node) answers request \(token.sequence) of \(token.connection) twice")
            return
        }
        while let next = connection.nextAnswer() {
            send(next.response, id: next.id, toClientOf: number, cause: next.cause)
            while let notice = connection.nextNotice() {
                send(notice.content, id: nil, toClientOf: number, cause: notice.cause)
            }
        }
    }

    /// Sends a notice after the node's earlier responses.
    func notify(_ notice: Bytes, from node: Int, to id: ConnectionID, cause: Cause) {
        let number = Int(truncatingIfNeeded: id.rawValue) - 1
        guard let connection = connection(number, of: node), connection.isOpenAtNode else { return }
        connection.notices.append((connection.firstUnanswered + connection.answersWaiting, notice, cause))
        while let notice = connection.nextNotice() {
            send(notice.content, id: nil, toClientOf: number, cause: notice.cause)
        }
    }

    private func send(_ content: Bytes, id: RequestID?, toClientOf number: Int, cause: Cause) {
        let connection = connections[number]
        if options.countsCosts { meter.countClientMessage(content.count, cause) }
        let arrival = max(now &+ drawClientDelay(place(of: connection)), connection.lastArrivalAtClient)
        connection.lastArrivalAtClient = arrival
        let slot = responses.insert(ClientFlight(content: content, id: id, connection: number, cause: cause.hop))
        queue.push(.response, at: arrival, target: 0, payload: slot)
    }

    /// Looks up a node's connection. Reports a contract violation and returns nil if the node doesn't own it.
    private func connection(_ number: Int, of node: Int) -> SimulatedConnection? {
        if connections.indices.contains(number), connections[number].node == node { return connections[number] }
        violate("contract", "node \(node) uses connection \(number + 1), which isn't its own")
        return nil
    }

    func responseArrived(_ slot: UInt32) {
        let flight = responses.take(slot)
        let connection = connections[flight.connection]
        guard connection.isOpenAtClient, !connection.isCut else { return }
        let server = members[connection.node]
        let event = flight.id.map { ClientEvent.response(flight.content, to: $0, from: server) }
        stepClient(self, connection.client, event ?? .notice(flight.content, from: server), flight.cause)
    }

    func clientConnect(_ number: Int) {
        let connection = connections[number]
        guard connection.isConnecting else { return }
        let place = connection.client * members.count + connection.node
        guard hosts[connection.node].isUp, !isClientBlocked[place] else {
            // The attempt is refused at once if the node is down, and times out during a partition.
            let delay = isClientBlocked[place] ? 1 + options.network.detectionNanoseconds : 1
            queue.push(.clientDown, at: now + delay, target: 0, payload: UInt32(number))
            return
        }
        connection.isConnecting = false
        connection.isOpenAtClient = true
        connection.isOpenAtNode = true
        let waiting = connection.waiting
        connection.waiting = []
        for item in waiting { send(item.request, id: item.id, by: number, cause: item.cause) }
        stepClient(self, connection.client, .connected(members[connection.node]), Cause())
    }

    /// Breaks a client's connection. Both ends notice after a delay.
    func breakConnection(_ number: Int, cutsFlight: Bool, isSlow: Bool) {
        let connection = connections[number]
        guard connection.isOpenAtNode || connection.isOpenAtClient, !connection.isCut else { return }
        if cutsFlight { connection.isCut = true }
        coverage.clientsDisconnected += 1
        let place = place(of: connection)
        let bound =
            isSlow ? options.network.detectionNanoseconds : network.delay.typical + clientDistance[place]
        if connection.isOpenAtClient {
            let time = max(now + 1 + clientRandom[place].below(bound + 1), connection.lastArrivalAtClient + 1)
            queue.push(.clientDown, at: time, target: 0, payload: UInt32(number))
        }
        if !hosts[connection.node].isUp {
            connection.isOpenAtNode = false
        } else if connection.isOpenAtNode {
            let time = max(now + 1 + clientRandom[place].below(bound + 1), connection.lastArrivalAtNode + 1)
            queue.push(.clientGone, at: time, target: 0, payload: UInt32(number))
        }
    }

    /// Closes a connection at the node's request.
    @usableFromInline
    func disconnect(_ connection: ConnectionID, by node: Int) {
        let number = Int(truncatingIfNeeded: connection.rawValue) - 1
        guard self.connection(number, of: node) != nil else { return }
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
        let connection = connections[number]
        connection.isConnecting = false
        connection.isOpenAtClient = false
        connection.waiting = []
        if current[place(of: connection)] == number { current[place(of: connection)] = -1 }
    }

    func clientNoticesEnd(_ number: Int) {
        let connection = connections[number]
        guard connection.isConnecting || connection.isOpenAtClient else { return }
        let wasMade = connection.isOpenAtClient
        closeAtClient(number)
        let server = members[connection.node]
        stepClient(self, connection.client, wasMade ? .disconnected(server) : .unreachable(server), Cause())
    }

    func nodeNoticesEnd(_ number: Int) {
        let connection = connections[number]
        guard connection.isOpenAtNode else { return }
        connection.isOpenAtNode = false
        deliver(.clientGone(ConnectionID(UInt64(number) + 1)), to: connection.node, cause: Cause())
    }
}

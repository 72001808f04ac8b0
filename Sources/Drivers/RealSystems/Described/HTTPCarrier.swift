import ByteCoding
import Deployments
import Measurement
import ProtocolKit
import UserText

/// Carries one client's requests over HTTP, on a connection for each request in flight.
final class HTTPCarrier: Carrier {
    private static let mostRedirects = 5

    var transcript: Transcript?
    let seat: Seat
    private let servers: DescribedServers
    private let choice: NodeChoice
    private var latestNode = 0
    /// The connections to each node that carry no request.
    private var idle: [[Route<HTTPConnection>]]

    init(_ seat: Seat, of servers: DescribedServers, _ choice: NodeChoice) {
        (self.seat, self.servers, self.choice) = (seat, servers, choice)
        idle = servers.endpoints.map { _ in [] }
    }

    func send(_ request: Request, _ work: Pending, then: @escaping (Reply) -> Void) {
        guard !work.isOver else { return }
        guard let node = choice.node(forRead: request.isRead) else { return work.fail(NodeChoice.cutOff) }
        guard let exchange = servers.exchanges[request.verb.number] else {
            return work.fail(.notDone(.rejected, "the system file has no request \(request.verb)"))
        }
        Trip(self, request, exchange, work, then).go(to: node)
    }

    func reject(_ work: Pending, _ failure: Failure) {
        seat.hub.note(failure.text, of: latestNode)
        work.fail(failure)
    }

    private func route(to node: Int) -> Route<HTTPConnection> {
        if let route = idle[node].popLast() { return route }
        let route = Route<HTTPConnection>(seat, servers: [node]) { [seat, servers] in
            let connection = HTTPConnection(seat, server: $0, at: servers.endpoints[$0])
            connection.takesUnboundedBodies = true
            return connection
        }
        route.givesUp = true
        return route
    }

    /// A request on its way, through redirects.
    private final class Trip {
        private let carrier: HTTPCarrier
        private let request: Request
        private let exchange: HTTPExchange
        private let work: Pending
        private let then: (Reply) -> Void
        /// The path that the latest redirect has named.
        private var path: Bytes?
        private var redirects = 0

        init(
            _ carrier: HTTPCarrier, _ request: Request, _ exchange: HTTPExchange, _ work: Pending,
            _ then: @escaping (Reply) -> Void
        ) {
            (self.carrier, self.request, self.exchange, self.work, self.then) = (carrier, request, exchange, work, then)
        }

        func go(to node: Int) {
            let route = carrier.route(to: node)
            work.giveBack = { [self] in
                route.current?.abandon(work)
                carrier.idle[node].append(route)
                guard !work.staysWithNode else { return }
                let wasSilent = MonotonicClock.now() >= work.started + work.hub.timeout
                carrier.choice.leave(node, forRead: request.isRead, wasSilent: wasSilent)
            }
            carrier.transcript?.sent(words, to: node)
            route.use(work) { [self] connection in
                connection.request(
                    writeTarget, fields: exchange.headers.bytes(for: request), body: exchange.body?.bytes(for: request),
                    work
                ) { [self] in take($0, from: connection, on: route) }
            }
        }

        private func writeTarget(_ output: inout ByteWriter) {
            output.write(raw: exchange.method)
            if let path { output.write(raw: path) } else { exchange.path.write(request, into: &output) }
        }

        /// The request without its header fields, which may hold secrets.
        private var words: String {
            var output = ByteWriter()
            writeTarget(&output)
            let body = exchange.body?.bytes(for: request) ?? Bytes()
            return Printable.line("\(output.bytes()) \(body[0..<min(300, body.count)])").trimmed
        }

        private func take(_ response: HTTPResponse, from connection: HTTPConnection, on route: Route<HTTPConnection>) {
            carrier.transcript?.received(HTTPExchange.words(of: response))
            let outcome = exchange.reply(in: response, about: request.name)
            if case .failure(let failure)? = outcome { return connection.refuse(work, failure) }
            if response.isUnbounded, request.verb == .get, case .success(.done(let value))? = outcome,
                carrier.servers.values.isCutShort(value)
            {
                let text = "the connection ended before a whole value"
                // Only a fault explains that. The server may have read half of a value.
                var isExplained = false
                carrier.servers.breaks.update {
                    isExplained = $0.explainsEnd(
                        at: connection.server, ofRequestSince: work.started, at: MonotonicClock.now())
                }
                return connection.refuse(work, isExplained ? .unknown(.disconnected, text) : .malformed(text))
            }
            (work.connection, work.giveBack) = (nil, nil)
            carrier.idle[connection.server].append(route)
            guard case .success(let reply)? = outcome else {
                return follow(response, from: connection)
            }
            carrier.latestNode = connection.server
            work.destination = .node(connection.server)
            carrier.choice.noteReply(of: connection.server, toRead: request.isRead)
            then(reply)
        }

        private func follow(_ response: HTTPResponse, from connection: HTTPConnection) {
            let location = response.location ?? Bytes()
            let target = carrier.servers.target(of: location, from: connection.server)
            let isNotDone = request.isRead || exchange.mayRepeat(after: response, about: request.name)
            if !isNotDone, let node = target?.node, node != connection.server {
                carrier.choice.sendWrites(to: node)
                carrier.servers.redirections.update { $0[connection.server] = node }
                let text = "HTTP \(response.status) after a write; if that means no effect, list it under not-done:"
                return connection.refuse(work, .unknown(.noLeader, text))
            }
            guard isNotDone, let target else {
                carrier.choice.leave(connection.server, forRead: request.isRead, wasSilent: false)
                let place = Printable.line(String(location.text.prefix { $0 != "?" }.prefix(200)))
                let text = "HTTP \(response.status) redirects to \(place), which is no other node of the trial"
                return connection.refuse(work, isNotDone ? .notDone(.noLeader, text) : .unknown(.rejected, text))
            }
            redirects += 1
            let isCut = carrier.seat.isCut(from: target.node)
            // After the faults, a cut only keeps a read at its node. Another attempt would get the same redirect.
            if isCut, carrier.servers.hasRecalledClients { work.restart = nil }
            guard redirects <= HTTPCarrier.mostRedirects, !isCut else {
                return connection.refuse(
                    work, .notDone(isCut ? .unreachable : .noLeader, "its redirects lead to no node that serves"))
            }
            (path, work.mayHaveEffect) = (target.path ?? path, false)
            carrier.choice.follow(redirectTo: target.node, forRead: request.isRead)
            go(to: target.node)
        }
    }
}

extension DescribedServers {
    /// The node and the path that a redirect names; nil unless it is one of the trial's nodes. The load goes nowhere else.
    fileprivate func target(of location: Bytes, from node: Int) -> (node: Int, path: Bytes?)? {
        guard location.array.allSatisfy({ (0x21..<0x7F).contains($0) }) else { return nil }
        let text = location.text
        if text.hasPrefix("/"), !text.hasPrefix("//") { return (node, location) }
        let (scheme, rest) = AddressText.scheme(of: text)
        let authority = rest.trimmingPrefix("//").prefix { $0 != "/" && $0 != "?" }
        guard let (host, given) = try? AddressText.host(authority) else { return nil }
        let (port, path) = (given ?? (scheme == "https" ? 443 : 80), rest[authority.endIndex...])
        let found =
            layout?.member(atHost: host, port: port, namedBy: node)
            ?? endpoints.firstIndex {
                $0.address.port == port
                    && ([$0.host.lowercased(), $0.address.host].contains(host.lowercased())
                        || ($0.address.host == Layout.host && host == "localhost"))
            }
        return found.map { ($0, path.count > 1 && path.hasPrefix("/") ? Bytes(String(path)) : nil) }
    }
}

import ByteCoding
import Deployments
import ProtocolKit
import Records

extension Etcd {
    func admit(_ demand: Demand?, to servers: EtcdServers, _ control: Control) {
        servers.statedFreeBytes.set(freeMebibytes == 0 ? nil : freeMebibytes << 20)
    }

    func footprint(of demand: Demand) -> Footprint {
        let (plan, users) = (demand.plan, demand.plan.clients * demand.plan.inFlight)
        let creates =
            switch demand.service {
            case .locks: "a lease and an empty key under \(plan.prefixPattern) for each of \(users) users"
            case .watches: "up to \(users + 1) watched keys under \(plan.prefixPattern), \(demand.valueText)"
            case .store, .other: plan.dataText()
            }
        return Footprint(
            creates: creates, connections: demand.connections,
            removal: "the keys by their prefix" + (demand.service == .locks ? ", and the leases" : ""),
            stays: "the history of all writes until you compact; the load ends at half of the free quota")
    }
}

extension EtcdServers: SharedServers {
    /// The most keys of one request. A longer deletion would hold up the writes of others.
    private static let pageKeys: UInt64 = 5_000

    func keptRoute(to member: Int, _ control: Control) -> Route<EtcdConnection> {
        control.kept("\(member)") { route($0, to: [member]) }
    }

    /// Makes a call on any member that answers.
    private func call(
        _ method: StaticString, _ request: ProtobufWriter, within limit: UInt64 = .seconds(10), _ control: Control
    ) throws -> ProtobufMessage {
        try control.askAny(of: self) { member in
            try control.ask(member, within: limit) { [self] _, call in
                keptRoute(to: member, control).use(call) { $0.call(method, request, call, then: call.answer) }
            }
        }
    }

    /// The first keys of a range, and whether it has more.
    private func page(from first: Bytes, to end: Bytes, _ control: Control) throws -> (keys: [Bytes], hasMore: Bool) {
        let request = ProtobufWriter {
            $0.write(1, first)
            $0.write(2, end)
            $0.write(3, Self.pageKeys)
            $0.write(8, 1)
        }
        let response = try call("/etcdserverpb.KV/Range", request, control)
        let keys = response.list(2).compactMap { ProtobufMessage($0)?.bytes(1) }
        return (keys, response.number(3) != 0 && keys.last.map { first <= $0 && $0 < end } == true)
    }

    var ownPrefix: String { prefix }

    func beat(_ number: Int, _ control: Control) throws {
        let key = Bytes(prefix + SignOfLife.heartbeatName)
        guard spend(key.count) else { return }
        let request = ProtobufWriter {
            $0.write(1, key)
            $0.write(2, Bytes("\(number)"))
        }
        _ = try call("/etcdserverpb.KV/Put", request, within: .seconds(2), control)
    }

    func search(_ survey: inout LeftoverSurvey, _ control: Control) throws {
        var first: Bytes? = Bytes(survey.start)
        while let start = first {
            let (keys, hasMore) = try page(from: start, to: Self.end(ofPrefix: survey.start), control)
            for key in keys {
                survey.note(key.text, behind: survey.start, as: "keys") { shape in
                    // A lock's key ends with its lease in hexadecimal digits.
                    ["k#", "w#", "w-#", SignOfLife.heartbeatName].contains(shape)
                        || (shape.hasPrefix("lock/#/") && shape.dropFirst(7).allSatisfy { $0 == "#" || $0.isHexDigit })
                }
            }
            first = hasMore ? keys.last.map { Bytes($0.array + [0]) } : nil
        }
    }

    func signOfLife(of prefix: String, _ control: Control) throws -> SignOfLife {
        let request = ProtobufWriter { $0.write(1, Bytes(prefix + SignOfLife.heartbeatName)) }
        return .heartbeat(try call("/etcdserverpb.KV/Range", request, control).message(2)?.bytes(5).text)
    }

    func remove(_ prefix: String, _ control: Control) throws {
        var (first, isLast) = (Bytes(prefix), false)
        while !isLast {
            let (keys, hasMore) = try page(from: first, to: Self.end(ofPrefix: prefix), control)
            let end = hasMore ? Bytes(keys[keys.count - 1].array + [0]) : Self.end(ofPrefix: prefix)
            let request = ProtobufWriter {
                $0.write(1, first)
                $0.write(2, end)
            }
            _ = try call("/etcdserverpb.KV/DeleteRange", request, control)
            control.progress.advance(by: keys.count)
            (first, isLast) = (end, !hasMore)
        }
    }

    func removeData(_ control: Control) throws {
        // A lease that can't be revoked expires.
        try? control.askAny(of: self) { member in
            try notes.endSessions { lease in
                let request = ProtobufWriter { $0.write(1, UInt64(lease) ?? 0) }
                let outcome: Result<Void, Failure> = control.askEach([member], within: .seconds(3)) {
                    [self] _, _, call in
                    keptRoute(to: member, control).use(call) {
                        $0.call("/etcdserverpb.Lease/LeaseRevoke", request, call) { _ in call.answer(()) }
                    }
                }[0]
                if case .failure(let failure) = outcome, failure.error != .sessionExpired { throw failure }
            }
        }
        try remove(prefix, control)
    }
}

import ByteCoding
import KeyValue
import ProtocolKit

/// The operations of a key-value store, as the requests of a system file.
final class CarriedStore {
    /// The key of the writes that time an outage. The load never reads it.
    static let probeName: Bytes = "p0"

    private let carrier: any Carrier
    private let servers: DescribedServers
    private let canCreate: Bool

    init(_ carrier: any Carrier, of servers: DescribedServers) {
        (self.carrier, self.servers, canCreate) = (carrier, servers, servers.system.verbs.contains(.create))
    }

    func perform(_ command: KeyValueCommand, _ call: Call<KeyValueResponse>) {
        switch command {
        case .get(let key):
            carrier.send(Request(.get, servers.name(ofKey: key)), call) { reply in
                if case .done(let value) = reply { return call.answer(.value(value)) }
                reply == .missing ? call.answer(.absent) : self.refuse("a read", call)
            }
        case .put(let key, let value):
            let name = servers.name(ofKey: key)
            // A probe comes without a deadline, and would hold its connection for ever.
            if call.restart == nil, name == Self.probeName { call.hub.watch(call) }
            carrier.send(Request(.put, name, value: value), call) {
                if case .done = $0 { call.answer(.done) } else { self.refuse("a write", call) }
            }
        case .delete(let key):
            carrier.send(Request(.delete, servers.name(ofKey: key)), call) {
                $0 == .conflict ? self.refuse("a delete", call) : call.answer(.integer($0 == .missing ? 0 : 1))
            }
        case .compareAndSet(let key, let expected, let value): compareAndSet(key, expected, value, call)
        case .increment, .append: call.fail(.notDone(.rejected, "a system file has no such operation"))
        }
    }

    private func compareAndSet(_ key: Bytes, _ expected: Bytes?, _ value: Bytes, _ call: Call<KeyValueResponse>) {
        var request = Request(expected == nil && canCreate ? .create : .cas, servers.name(ofKey: key), value: value)
        // Without `create`, the plan has made sure that every key exists. Then "absent" is as wrong as a value that was
        // never written.
        request.expected = expected ?? servers.values.sample(0)
        carrier.send(request, call) { [self] reply in
            if case .done = reply { return call.answer(.integer(1)) }
            // The history knows only that a compare-and-set has failed.
            if reply == .missing, mustExist(key) { servers.evidence.noteAbsence(of: servers.name(ofKey: key)) }
            expected == nil && reply == .missing ? refuse("a first write", call) : call.answer(.integer(0))
        }
    }

    /// The keys of stakes follow the load's, and their first write may have failed.
    private func mustExist(_ key: Bytes) -> Bool {
        servers.keepsKeys && servers.number(ofKey: servers.name(ofKey: key)) < servers.request.plan.workload.keyCount
    }

    private func refuse(_ request: String, _ call: Pending) {
        carrier.reject(call, .notDone(.rejected, "\(request) was answered with a missing key or a failed condition"))
    }
}

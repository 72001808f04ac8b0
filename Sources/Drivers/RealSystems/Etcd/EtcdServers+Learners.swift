import ByteCoding
import Deployments
import LoopbackRuntime

// A learner copies the log without a vote, and refuses all calls but `Status` and serializable reads. So it gets no load.
extension EtcdServers {
    /// The members that aren't learners.
    var voters: [Int] { endpoints.indices.filter { [learners = learners.value] in !learners.contains($0) } }

    /// The member that a client asks first.
    func first(for client: Int, _ contact: Contact, _ settings: DriverSettings) -> Int {
        let voters = voters
        return contact == .all && !voters.isEmpty ? voters[client % voters.count] : contact.first(for: client, settings)
    }

    /// Finds the learners by their refusal of a read, since `Status` may need an administrator.
    func findLearners(_ control: Control) throws {
        guard endpoints.count > 1 else { return }
        let request = ProtobufWriter { $0.write(1, Bytes(prefix)) }
        let _: [Result<Void, Failure>] = control.askEach(voters, within: .seconds(10)) { [self] member, seat, call in
            route(seat, to: [member]).use(call) {
                $0.call("/etcdserverpb.KV/Range", request, call) { _ in call.answer(()) }
            }
        }
        guard !learners.value.isEmpty else { return }
        let names = learners.value.sorted().map { "\(endpoints[$0].address)" }.joined(separator: ", ")
        guard !voters.isEmpty else {
            throw DeploymentError("\(names): a learner takes no load; add the address of a voting member")
        }
        notes.add("learners get no load: \(names)")
    }
}

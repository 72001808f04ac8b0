import ProtocolKit
import Workload

// The deletes that take the load's data away from running servers.
extension ServiceSession {
    var knowsWrites: Bool { work.indices.allSatisfy { work[$0].source.knowsWrites } }

    func prepareRemoval(ofOwnWrites: Bool) -> (count: Int, shellCommands: [String]) {
        let loads = [plan.workload] + (0..<plan.clients).map(plan.load(ofClient:))
        removals = []
        for load in Set(loads).sorted(by: { "\($0.mix)" < "\($1.mix)" }) {
            guard let list = ProvidedService.Source.removals(options: load) else { continue }
            if !removals.contains(where: { $0.shellCommand == list.shellCommand }) { removals.append(list) }
        }
        var shellCommands = removals.map(\.shellCommand)
        if ofOwnWrites, let own = ProvidedService.Source.removals(after: work.indices.map { work[$0].source }) {
            removals = [own]
        }
        if let staked = stakedWrites?.placed.compactMap(\.removal), !staked.isEmpty {
            let operations = staked.map { $0.operation }
            let command = "(\(staked.map { $0.shellCommand }.joined(separator: "; ")))"
            removals.append(Removals(count: staked.count, shellCommand: command) { operations[$0] })
            shellCommands.append(command)
        }
        return (removals.reduce(0) { $0 + $1.count }, shellCommands)
    }

    func sendRemoval(_ place: Int, client: Int, _ id: OperationID, at now: UInt64) {
        if let operation = removal(at: place) { invoke(client, id, operation, now) }
    }

    func removal(at place: Int) -> Operation? {
        var place = place
        for list in removals {
            if place < list.count { return list.operation(place) }
            place -= list.count
        }
        return nil
    }
}

import InputFiles
import ProtocolKit
import Records
import Workload

extension MatrixExpansion {
    /// Sets the groups of a trial's clients. The trial's own mix follows from them: each kind of operation has the
    /// share of the clients that ask for it.
    func setPopulation(of trial: inout PlannedTrial, _ one: TrialMatrix, _ entry: CatalogueEntry)
        throws(ScenarioError)
    {
        guard let first = matrix.population.first else { return }
        func refuse(_ reason: String, at place: ScenarioPlace) -> ScenarioError { ScenarioError(reason, at: place) }
        guard trial.subject.hasUsers, entry.service != .threadStack else {
            throw refuse("\(trial.variant) has no clients that could come in groups", at: first.place)
        }
        guard case .closed = trial.arrival else {
            throw refuse("groups of users make a closed loop; leave rate and arrival out", at: first.place)
        }
        let own: [(name: String, place: ScenarioPlace?)] = [
            ("clients", one.place(of: .clients)), ("mix", one.place(of: .mix)),
            ("think", one.think.first { !$0.value.isNone }?.place),
        ]
        for (name, place) in own {
            guard let place else { continue }
            throw refuse("each group of users has its own \(name); leave \(name) out", at: place)
        }
        var groups = matrix.population.map(\.value)
        trial.clients = groups.reduce(0) { $0 + $1.clients }
        guard trial.clients <= UserGroup.mostClients else {
            throw refuse(
                "the groups have \(trial.clients) clients together; at most \(UserGroup.mostClients) are allowed",
                at: first.place)
        }
        for (index, group) in groups.enumerated() {
            let place = matrix.population[index].place
            do throws(WorkloadError) {
                groups[index].mix = try OperationMix(parsing: "\(group.mix)", allowedKinds: entry.service.kinds)
                _ = try KeySampler(
                    group.keys ?? trial.workload.keys, keyCount: trial.workload.keyCount,
                    clientCount: trial.clients * trial.inFlight)
            } catch {
                throw refuse("\(error)", at: place)
            }
        }
        do throws(WorkloadError) {
            trial.workload.mix = try OperationMix(parsing: Self.mix(of: groups))
        } catch {
            throw refuse("\(error)", at: first.place)
        }
        trial.population = groups
    }

    /// Weights in ten-thousandths of all clients, at least one each.
    private static func mix(of groups: [UserGroup]) -> String {
        let all = Double(groups.reduce(0) { $0 + $1.clients })
        var weights: [(kind: String, share: Double)] = []
        for group in groups {
            let total = Double(group.mix.shares.reduce(0) { $0 + UInt64($1.weight) })
            for share in group.mix.shares {
                let part = Double(group.clients) / all * Double(share.weight) / total
                if let place = weights.firstIndex(where: { $0.kind == share.kind }) {
                    weights[place].share += part
                } else {
                    weights.append((share.kind, part))
                }
            }
        }
        return weights.map { "\($0.kind)=\(max(1, Int(($0.share * 10_000).rounded())))" }.joined(separator: ",")
    }
}

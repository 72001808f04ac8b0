import LoopbackRuntime
import ProtocolKit
import Records

// Second tries pass only if their races have reached the nodes that could disagree.
extension LoadSession {
    /// Whether one node took all tries. The others must then be up, because an adapter may decline for a dead one.
    var hasLoneWriter: Bool {
        guard let reach = service.raceReach else { return rivals != nil }
        return reach.writers.count == 1 && !reach.hasTakenOver(driver.followers)
    }

    func reviewRaces() {
        guard let rivals, let reach = service.raceReach, rivals.driver is any NodeNamingDriver else {
            return endSecondTries(obstacle: nil)
        }
        let unused = rivals.driver.unusedServers
        guard RivalClients.nodes(in: plan) - unused.count > 1 else {
            // A new driver adds handlers to the loop, so none of those may be running.
            return loop.perform { [self] in askSpareNodes(unused.filter(plan.connect.indices.contains)) }
        }
        guard !reach.isEnough(followers: rivals.driver.followers, formerFollowers: driver.followers) else {
            return endSecondTries(obstacle: nil)
        }
        let cause =
            reach.writers.count == 1
            ? "only \(names(of: reach.writers.sorted())) took writes" : "the nodes hardly took writes at the same time"
        let advice = "each node must take writes, or decline them with \(plan.systemFile == nil ? "MOVED" : "error 11")"
        endSecondTries(obstacle: "races between nodes weren't tested: after the load, \(cause); \(advice)")
    }

    private func askSpareNodes(_ nodes: [Int]) {
        guard phase == .epilogue, let makeDriver, let read = service.doubtingJudge?.harmlessRead else { return }
        let spare = SpareNodes(on: loop)
        spareNodes = spare
        let number = RivalClients.numbers(in: plan).upperBound
        do {
            for node in nodes { spare.ask(node, through: try makeDriver(number..<number + 1, node), read) }
        } catch {
            return endSecondTries(obstacle: "the check after the load couldn't connect: \(error)")
        }
        spare.awaitAnswers { [unowned self] errors in
            guard phase == .epilogue else { return }
            guard let (node, error) = errors.min(by: { $0.key < $1.key }) else { return endSecondTries(obstacle: nil) }
            let cause =
                error == nil
                ? "serves clients too, but those of \(plan.variant) use one node; give one address, or test all with a system file"
                : "didn't answer; start it, or leave its address out"
            endSecondTries(obstacle: "races between nodes weren't tested: \(name(ofServer: node)) \(cause)")
        }
    }

    private func names(of nodes: [Int]) -> String { nodes.map(name(ofServer:)).joined(separator: ", ") }
}

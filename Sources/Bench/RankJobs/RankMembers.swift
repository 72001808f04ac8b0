import Harness
import Measurement
import Ranks
import Records

/// The members of an outside system on ranks, from rank 0's side.
struct RankMembers: MemberRanks {
    let job: RankJob
    let plan: PlannedTrial
    let floor: MachineFloor
    let ranks: [Int]

    var hosts: [String] { ranks.map { job.address(of: $0) } }
    var areOpen: Bool { job.ranks.options.opensServers }
    var areGuarded: Bool { !job.ranks.isOnLoopback && !areOpen }

    func name(ofMember member: Int) -> String { job.exchange.name(of: ranks[member]) }

    func open(_ member: Int, onNews: @escaping RankExchange.News) throws(RankError) -> RemoteService {
        let description = RankTask.member(member, plan, floor)
        let (service, opened) = job.exchange.open(RankMessage(description), on: ranks[member], onNews: onNews)
        try opened.wait()
        return service
    }
}

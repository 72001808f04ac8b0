import ByteCoding
import ProtocolKit
import Replication

// Terms and elections (sections 5.1 and 5.2 of the Raft paper; pre-vote: section 9.6 of the thesis).
extension Group {
    /// Handles a message of a member.
    ///
    /// - Returns: whether the replica has to fetch the sender's state.
    mutating func receive(
        _ part: GroupMessage, from peer: NodeID, _ station: inout Station, _ effects: inout NodeEffects
    ) -> Bool {
        // A pre-vote names the term that its candidate would begin.
        switch part.body {
        case .askVote(let last, isPreVote: true): answerPreVote(part.term, last, of: peer, &station, &effects)
        case .vote(isPreVote: true):
            guard role == .preCandidate, part.term == term.next else { break }
            votes.insert(peer.place)
            if votes.count >= quorum { campaign(&station, &effects) }
        case .hello where part.term <= term: break
        case _ where part.term < term: station.send(message(.hello), to: peer, &effects)
        default:
            if part.term > term {
                countLoss(&effects)
                stepDown(&station, &effects)
                (term, vote) = (part.term, nil)
                storeVote(&station, &effects)
            }
            return receiveInTerm(part.body, from: peer, &station, &effects)
        }
        return false
    }

    private mutating func receiveInTerm(
        _ body: GroupMessage.Body, from peer: NodeID, _ station: inout Station, _ effects: inout NodeEffects
    ) -> Bool {
        switch body {
        case .answer(let agreement, let round): acknowledged(agreement, round: round, by: peer, &station, &effects)
        case .append, .beat, .behind: return role != .leader && follow(body, of: peer, &station, &effects)
        case .askVote(let last, _):
            guard vote ?? peer == peer, isUpToDate(last) else { break }
            if vote == nil {
                vote = peer
                storeVote(&station, &effects)
            }
            (role, quietSince) = (.follower, station.now)
            station.send(message(.vote(isPreVote: false)), to: peer, after: ticket, &effects)
        case .vote:
            guard role == .candidate else { break }
            // The request left after the candidate's own vote was durable.
            votes.insert(peer.place)
            if votes.count >= quorum { lead(&station, &effects) }
        case .takeOver:
            guard role != .leader else { break }
            isTakingOver = true
            campaign(&station, &effects)
        case .hello, .fetch, .piece, .errand: break
        }
        return false
    }

    private func isUpToDate(_ last: SnapshotMark) -> Bool { (last.tag, last.index) >= (log.lastTag, log.lastIndex) }

    private func answerPreVote(
        _ next: Term, _ last: SnapshotMark, of peer: NodeID, _ station: inout Station, _ effects: inout NodeEffects
    ) {
        guard next > term else { return station.send(message(.hello), to: peer, &effects) }
        let hasLeader = leader != nil && station.now < (quietSince ?? 0) + station.options.electionTimeout
        guard role != .leader, !hasLeader, isUpToDate(last) else { return }
        station.send(GroupMessage(group: id, term: next, body: .vote(isPreVote: true)), to: peer, &effects)
    }

    /// Begins an election if the leader has been silent for too long, or repeats the requests of one under way.
    mutating func watchLeader(_ station: inout Station, _ effects: inout NodeEffects) {
        guard let since = quietSince else {
            restartTimeout(&station)
            if members[0] == station.id { askForPreVotes(&station, &effects) }
            return
        }
        if station.now >= since + station.options.electionTimeout + patience {
            askForPreVotes(&station, &effects)
        } else if role != .follower {
            askForVotes(&station, &effects)
        }
    }

    mutating func restartTimeout(_ station: inout Station) {
        (quietSince, patience) = (station.now, station.random.below(station.options.electionTimeout))
    }

    mutating func askForPreVotes(_ station: inout Station, _ effects: inout NodeEffects) {
        isTakingOver = false
        guard quorum > 1 else { return campaign(&station, &effects) }
        (role, leader, votes) = (.preCandidate, nil, NodeSet(station.id.place))
        restartTimeout(&station)
        askForVotes(&station, &effects)
    }

    private mutating func campaign(_ station: inout Station, _ effects: inout NodeEffects) {
        (role, leader, votes, term, vote) = (.candidate, nil, NodeSet(station.id.place), term.next, station.id)
        storeVote(&station, &effects)
        restartTimeout(&station)
        if id == .catalogue { effects.count(.electionStarted) }
        quorum > 1 ? askForVotes(&station, &effects) : lead(&station, &effects)
    }

    func askForVotes(_ station: inout Station, _ effects: inout NodeEffects) {
        let isPreVote = role == .preCandidate
        let request = GroupMessage(
            group: id, term: isPreVote ? term.next : term, body: .askVote(last: lastMark, isPreVote: isPreVote))
        for member in members where !votes.contains(member.place) {
            station.send(request, to: member, after: ticket, &effects)
        }
    }

    private mutating func storeVote(_ station: inout Station, _ effects: inout NodeEffects) {
        ticket = station.log(.vote, voteRecord, &effects)
    }

    /// Counts a partition's leader that is forced to step down. One that hands over or retires isn't lost.
    func countLoss(_ effects: inout NodeEffects) {
        if role == .leader, id != .catalogue, !state.isRetired { effects.count(.leaderSteppedDown) }
    }

    /// Becomes a follower that knows no leader. Its proposals go on waiting, since they may still be committed.
    mutating func stepDown(_ station: inout Station, _ effects: inout NodeEffects) {
        if role == .leader {
            storeProposals(&station, &effects)
            for case .client(_, let token) in leadership.reads.all.map(\.reader) {
                effects.reply(.refusal(.noLeader), to: token)
            }
            leadership = Leadership()
            restartTimeout(&station)
            if id == .catalogue { effects.count(.leaderSteppedDown) }
        }
        (role, leader) = (.follower, nil)
    }
}

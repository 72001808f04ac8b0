import ByteCoding
import ProtocolKit
import Replication

// Failover: a candidate first probes without disrupting other nodes, then collects promises from a majority.
extension PrimaryBackup {
    mutating func failoverTimerFired(at now: Now, effects: inout Effects<Self>) {
        guard role != .primary, election.isOver(at: now, effects: &effects) else { return }
        guard isReplacement else { return ask(at: now, effects: &effects) }
        // This node can't take over, but it must stop redirecting clients to an unresponsive primary.
        replica.leader = nil
        election.restart(at: now, effects: &effects)
    }

    /// Handles a nomination from a candidate that found that this node has the better log.
    mutating func nominated(at now: Now, effects: inout Effects<Self>) {
        guard role == .backup, !isReplacement, !hasLiveLeader(at: now) else { return }
        ask(at: now, effects: &effects)
    }

    /// Probes which nodes would follow and how long their logs are, so that a partitioned node can't disrupt others.
    private mutating func ask(at now: Now, effects: inout Effects<Self>) {
        role = .asking
        requestPromises(at: now, effects: &effects)
        promises[place] = promise(for: promised, isProbe: true)
        evaluate(at: now, effects: &effects)
    }

    /// Starts an epoch and requests promises; the candidate's own promise counts once it is durable.
    private mutating func campaign(at now: Now, effects: inout Effects<Self>) {
        role = .candidate
        promised = nextEpoch
        highestEpoch = promised
        writeHardState(effects: &effects)
        effects.count(.electionStarted)
        requestPromises(at: now, effects: &effects)
    }

    private mutating func requestPromises(at now: Now, effects: inout Effects<Self>) {
        replica.leader = nil
        for place in promises.indices { promises[place] = nil }
        hasNominated = false
        election.restart(at: now, effects: &effects)
        let isProbe = role == .asking
        let message = PromiseRequest(epoch: isProbe ? nextEpoch : promised, isProbe: isProbe)
        for peer in peers { effects.send(.promiseRequest(message), to: peer.id, after: hardStateTicket) }
    }

    /// The lowest epoch above all known ones that this node may begin.
    private var nextEpoch: ViewEpoch {
        let count = UInt64(nodes.count)
        let lowest = max(promised, highestEpoch, accepted.number.epoch).rawValue + 1
        return ViewEpoch(lowest + (UInt64(place) + count - lowest % count) % count)
    }

    /// Reports this node's promised epoch, accepted view and log end.
    private func promise(for epoch: ViewEpoch, isProbe: Bool) -> ViewPromise {
        ViewPromise(
            epoch: epoch, isProbe: isProbe, promised: promised, view: accepted,
            end: LogEnd(epoch: replica.log.lastTerm, index: replica.log.lastIndex))
    }

    /// Whether this node is the primary or has heard from it within the shortest timeout.
    ///
    /// A restart counts as contact, because the node may have granted a lease before it crashed.
    private func hasLiveLeader(at now: Now) -> Bool { role == .primary || election.hasHeardLately(at: now) }

    /// Handles a candidate's request.
    mutating func handle(_ message: PromiseRequest, from: NodeID, at now: Now, effects: inout Effects<Self>) {
        guard !isReplacement, owner(of: message.epoch) == from else { return }
        // A lease relies on this. The primary itself may ask at any time.
        guard !hasLiveLeader(at: now) || role != .primary && replica.leader == from else { return }
        if !message.isProbe, message.epoch > promised {
            follow(message.epoch, at: now, effects: &effects)
            election.restart(at: now, effects: &effects)
        }
        let answer = promise(for: message.epoch, isProbe: message.isProbe)
        effects.send(.promise(answer), to: from, after: hardStateTicket)
    }

    /// Handles a node's reply.
    mutating func handle(_ message: ViewPromise, from position: Int, at now: Now, effects: inout Effects<Self>) {
        guard message.view.isAmong(nodes.count) else { return }
        highestEpoch = max(highestEpoch, message.promised)
        switch role {
        case .asking:
            guard message.isProbe else { return }
        case .candidate:
            guard !message.isProbe, message.epoch == promised else { return }
            // Refused: another candidate was quicker. The timer decides which of them tries again first.
            guard message.promised == promised else { return role = .backup }
        case .primary: return welcome(message, from: position)
        case .backup: return
        }
        promises[peers[position].place] = message
        evaluate(at: now, effects: &effects)
    }

    /// Once a majority has replied, proceeds if this node is the best candidate, or nominates the best one.
    private mutating func evaluate(at now: Now, effects: inout Effects<Self>) {
        guard promises[place] != nil, promises.count(where: { $0 != nil }) >= majority else { return }
        guard let best = bestCandidate() else { return }
        guard best != place else {
            return role == .asking ? campaign(at: now, effects: &effects) : becomePrimary(at: now, effects: &effects)
        }
        guard !hasNominated else { return }
        hasNominated = true
        effects.send(.nomination, to: nodes[best])
    }

    /// The member of the newest accepted view with the most up-to-date log, or nil if no member has replied.
    ///
    /// This node wins ties.
    private func bestCandidate() -> Int? {
        let view = newestView
        var best: (place: Int, end: LogEnd)?
        for candidate in [place] + nodes.indices where mayStand(candidate, in: view) {
            guard let end = promises[candidate]?.end else { continue }
            if best.map({ isBetter(end, than: $0.end) }) ?? true { best = (candidate, end) }
        }
        return best?.place
    }

    private var newestView: View {
        promises.reduce(accepted) { newest, promise in
            promise.map { $0.view.number > newest.number ? $0.view : newest } ?? newest
        }
    }

    /// Becomes the primary of the promised epoch and appends a no-op to reconcile the other logs.
    private mutating func becomePrimary(at now: Now, effects: inout Effects<Self>) {
        let (former, last) = (newestView, replica.log.lastIndex)
        predecessor = former.number.epoch == .zero ? nil : owner(of: former.number.epoch)
        complete = NodeSet(place)
        for place in nodes.indices where promises[place] != nil && former.members.contains(place) {
            complete.insert(place)
        }
        role = .primary
        (view, proposed) = (nil, nil)
        acknowledgement.isOwed = false
        replica.beginLeading(from: last.next, at: now)
        for position in peers.indices {
            peers[position] = Backup(
                id: peers[position].id, place: peers[position].place,
                progress: Progress(window: options.window, after: last, at: now.monotonic), progressAt: now.monotonic,
                isEligible: promises[peers[position].place] != nil)
        }
        replica.append(.noOperation, .init(), tag: promised.rawValue, effects: &effects)
        heartbeat(at: now, effects: &effects)
    }

    /// Handles a promise that arrives after this node became primary.
    ///
    /// The sender still counts as complete if it was in the last view, which is known from the majority's replies.
    private mutating func welcome(_ message: ViewPromise, from position: Int) {
        guard !message.isProbe, message.epoch == promised, message.promised == promised, view == nil, proposed == nil,
            newestView.members.contains(peers[position].place)
        else { return }
        complete.insert(peers[position].place)
        peers[position].isEligible = true
    }

    /// Promises a later epoch, whose primary may not be elected yet.
    mutating func follow(_ epoch: ViewEpoch, at now: Now, effects: inout Effects<Self>) {
        promised = epoch
        highestEpoch = max(highestEpoch, epoch)
        writeHardState(effects: &effects)
        acknowledgement = Acknowledgement()
        replica.snapshots.abandonFetch()
        if role == .primary { return stepDown(at: now, effects: &effects) }
        role = .backup
        replica.leader = nil
    }

    /// Handles a report of a later epoch; a primary steps down and immediately runs for election again.
    mutating func outbid(by epoch: ViewEpoch, at now: Now, effects: inout Effects<Self>) {
        guard epoch > promised else { return }
        highestEpoch = max(highestEpoch, epoch)
        if role == .candidate { role = .backup }
        guard role == .primary else { return }
        stepDown(at: now, effects: &effects)
        ask(at: now, effects: &effects)
    }

    mutating func stepDown(at now: Now, effects: inout Effects<Self>) {
        role = .backup
        (view, proposed) = (nil, nil)
        effects.count(.leaderSteppedDown)
        effects.cancelTimer(PrimaryBackupTimer.heartbeat)
        replica.endLeading(effects: &effects)
        election.restart(at: now, effects: &effects)
    }

    /// Persists the promise and the view; dependent messages wait for the write.
    mutating func writeHardState(effects: inout Effects<Self>) {
        hardStateTicket = effects.writeHardState(hardState.encoded())
        awaitsHardState = true
    }

    /// The local promise or acceptance is durable.
    @usableFromInline
    mutating func hardStatePersisted(at now: Now, effects: inout Effects<Self>) {
        awaitsHardState = false
        if role == .candidate {
            promises[place] = promise(for: promised, isProbe: false)
            evaluate(at: now, effects: &effects)
        } else if role == .primary, proposed != nil {
            acceptedBy.insert(place)
            installView(effects: &effects)
        }
    }
}

/// A node's durable state, apart from its log.
struct PrimaryBackupHardState: Hashable, Sendable {
    /// The latest epoch that the node promised.
    var promised: ViewEpoch
    /// The latest view that the node accepted.
    var view: View
    /// Whether the node has lost its disk.
    var isReplacement: Bool
}

extension PrimaryBackupHardState: WireCodable {
    func encode(into writer: inout ByteWriter) { writer.write(promised, view, isReplacement) }

    init(from reader: inout ByteReader) throws(WireError) {
        promised = try reader.read()
        view = try reader.read()
        isReplacement = try reader.readBool()
    }
}

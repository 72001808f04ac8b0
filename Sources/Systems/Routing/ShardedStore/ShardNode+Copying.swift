import ProtocolKit

extension ShardNode {
    mutating func beginCopying(_ now: UInt64, _ effects: inout Effects<Self>) {
        guard state.layout.isMoving else { return }
        if copier == nil {
            // A node holds none of the keys that it gains, so it isn't a source for itself.
            let sources = placements.sources.filter { $0 != id }
            copier = Copier(
                sources: sources, bytesPerSecond: options.bytesPerSecond, retryNanoseconds: options.retryNanoseconds,
                at: now)
        }
        continueCopying(now, &effects)
    }

    mutating func takeCopies(_ items: [Item], from source: NodeID, _ now: UInt64, _ effects: inout Effects<Self>) {
        guard copier != nil else { return }
        copier?.note(items, from: source, state, at: now)
        for item in items { store(item, as: .copied, &effects) }
        continueCopying(now, &effects)
    }

    mutating func continueCopying(_ now: UInt64, _ effects: inout Effects<Self>) {
        guard var own = copier.take() else { return }
        defer { copier = own }
        own.review(state, at: now)
        let spared = placements.sparedSources + (options.fault == .tooFewSources ? 1 : 0)
        guard own.unfinished > spared else {
            let report = CopyReport(
                moved: state.copiedBytes &+ own.wastedBytes, due: own.dueBytes, listed: own.listedBytes)
            return send(.copied(report), to: Self.authority, after: effects.lastTicket, &effects)
        }
        for (source, request) in own.listings(at: now) { send(request, to: source, &effects) }
        while let (source, keys) = own.fetch(state, at: now) { send(.fetch(keys), to: source, &effects) }
        if let time = own.nextTime { effects.setTimer(Timer.copy, at: time) }
    }
}

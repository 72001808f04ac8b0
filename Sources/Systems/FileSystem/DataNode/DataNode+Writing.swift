import ByteCoding
import ProtocolKit

// The commands on open files. Appends go through pipelines (DataNode+Pipeline), and a sync commits their blocks.
extension DataNode {
    mutating func open(
        _ path: FilePath, isForced: Bool, writing data: Bytes?, _ token: RequestToken, at now: UInt64,
        effects: inout Effects
    ) {
        guard writers.count + calls.count < FileLimits.writers, queuedBytes < FileLimits.queuedBytes else {
            return refuse(token, effects: &effects)
        }
        queuedBytes += data?.count ?? 0
        call(
            .open(path, writer: uniqueNumber(), isForced: isForced), for: .open(token, writing: data),
            until: now + options.deadlineNanoseconds, at: now, effects: &effects)
    }

    mutating func opened(
        _ answer: FileResponse.Answer, writing data: Bytes?, _ token: RequestToken, at now: UInt64,
        effects: inout Effects
    ) {
        guard case .granted(let grant) = answer, writers[grant.lease] == nil else {
            queuedBytes -= data?.count ?? 0
            switch answer {
            case .missing, .leased, .refused: return effects.reply(answer, to: token)
            default: return effects.reply(.noLease, to: token)
            }
        }
        writers[grant.lease] = Writer(grant, at: now)
        guard let data else { return effects.reply(.opened(lease: grant.lease, length: grant.length), to: token) }
        writers[grant.lease]?.queue.append((.appendAndClose(data), token))
        advance(grant.lease, at: now, effects: &effects)
    }

    mutating func enqueue(
        _ action: Writer.Action, _ token: RequestToken, under lease: UInt64, at now: UInt64, effects: inout Effects
    ) {
        guard let waiting = writers[lease]?.queue.count else { return effects.reply(.noLease, to: token) }
        guard waiting < FileLimits.queuedCommands, action.data == nil || queuedBytes < FileLimits.queuedBytes else {
            return refuse(token, effects: &effects)
        }
        queuedBytes += action.data?.count ?? 0
        writers[lease]?.queue.append((action, token))
        advance(lease, at: now, effects: &effects)
    }

    /// Begins an idle writer's next command.
    private mutating func advance(_ lease: UInt64, at now: UInt64, effects: inout Effects) {
        guard let writer = writers[lease], case .idle = writer.state, let action = writer.queue.first?.action else {
            return
        }
        let deadline = now + options.deadlineNanoseconds
        guard let data = action.data else {
            writers[lease]?.state = .committing
            // A close names the last block in any case, by which a repeated one is recognised.
            let blocks = writer.unsynced.isEmpty ? writer.last.map { [$0] } ?? [] : writer.unsynced
            let closes = if case .close = action { true } else { false }
            let command = NameCommand.commit(lease: lease, blocks, closes: closes)
            return call(command, for: .commit(lease: lease), until: deadline, at: now, effects: &effects)
        }
        guard writer.length + data.count <= options.fileBytes else {
            let reason = "the file would be too large: it may have \(options.fileBytes) bytes (option file-bytes)"
            return endAppend(under: lease, failure: reason, at: now, effects: &effects)
        }
        guard !data.isEmpty else { return endAppend(under: lease, failure: nil, at: now, effects: &effects) }
        attempt(Writer.Append(piece: Piece(data), deadline: deadline), under: lease, at: now, effects: &effects)
    }

    /// Answers the append at the head of a writer's queue. One that has failed leaves the file as it was.
    mutating func endAppend(under lease: UInt64, failure: String?, at now: UInt64, effects: inout Effects) {
        guard var writer = writers.removeValue(forKey: lease) else { return }
        let head = writer.queue.removeFirst()
        let action = head.action
        var token = head.token
        queuedBytes -= action.data?.count ?? 0
        if let failure, let client = token.take() { effects.reply(.rejected(failure), to: client) }
        if case .appendAndClose = action {
            writer.queue.insert((.close, token), at: 0)
        } else if let token {
            effects.reply(.length(writer.length), to: token)
        }
        writer.state = .idle(since: now)
        writers[lease] = writer
        advance(lease, at: now, effects: &effects)
    }

    mutating func committed(_ answer: FileResponse.Answer, under lease: UInt64, at now: UInt64, effects: inout Effects)
    {
        guard case .committed = answer, let (action, token) = writers[lease]?.queue.removeFirst() else {
            return abandon(lease, effects: &effects)
        }
        if let token, let length = writers[lease]?.length { effects.reply(.length(length), to: token) }
        guard case .sync = action else { return abandon(lease, effects: &effects) }
        writers[lease]?.unsynced = []
        writers[lease]?.state = .idle(since: now)
        advance(lease, at: now, effects: &effects)
    }

    /// Forgets a writer. If its lease still holds, it ends for lack of renewal.
    mutating func abandon(_ lease: UInt64, effects: inout Effects) {
        for (action, token) in writers.removeValue(forKey: lease)?.queue ?? [] {
            queuedBytes -= action.data?.count ?? 0
            if let token { effects.reply(.noLease, to: token) }
        }
    }

    /// Ends idle writers, and goes on with appends that are overdue or wait for a node whose link was lost.
    mutating func reviewWriters(lost: NodeID?, at now: UInt64, effects: inout Effects) {
        for lease in writers.keys.sorted() {
            switch writers[lease]?.state {
            case .idle(let since) where now > since + options.leaseNanoseconds: abandon(lease, effects: &effects)
            case .appending(let append):
                guard let current = append.attempt else {
                    attempt(append, under: lease, at: now, effects: &effects)
                    continue
                }
                // Nodes behind the first silent one may never have got the packet.
                let suspect = current.nodes.first { current.awaited.contains($0) && (current.due <= now || $0 == lost) }
                if let suspect { recover(append, without: suspect, under: lease, at: now, effects: &effects) }
            case .idle, .committing, nil: break
            }
        }
    }
}

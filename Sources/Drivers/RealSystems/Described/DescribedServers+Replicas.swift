import LoopbackRuntime
import Measurement
import ProtocolKit

// The drivers of Redis and PostgreSQL load only primaries, so the history says nothing about a replica.
extension DescribedServers {
    private var replicated: (any ReplicatedServers)? { lent?.servers as? any ReplicatedServers }

    func surveyRunningReplicas(_ control: Control) {
        guard layout == nil else { return }
        let comparison = ReplicaComparison(before: request.plan, of: replicated, control)
        rejoining.update { $0.comparison = comparison }
    }

    /// Running servers get no marks, so only the load's data shows that their replicas follow.
    func compareRunningReplicas(_ control: Control) {
        guard layout == nil else { return }
        let comparison = rejoining.value.comparison
        guard let difference = comparison.awaitEqualData(on: replicated, under: request.plan, control) else { return }
        rejoining.update { $0.absence = difference }
    }

    /// Waits before the load until the replicas follow. A replica that has no data yet can't take over.
    func surveyReplicas(_ control: Control) {
        guard let replicated, let layout else { return }
        // A node that runs only a Sentinel looks like one whose server starts slowly.
        let search = Patience(nanoseconds: system.file.startNanoseconds, isCancelled: control.isCancelled)
        while !replicated.findServers(in: layout, control), !search.isOver { Pause.milliseconds(100) }
        let patience = Patience(nanoseconds: system.file.startNanoseconds, isCancelled: control.isCancelled)
        guard let (mark, found) = try? replicateMark(on: replicated, patience, control) else { return }
        rejoining.update {
            $0.mark = mark
            $0.unreadableServers = Set(found.keys.filter { found[$0] == false })
        }
    }

    /// Says which running replica lacks a new write or an old one; nil if none does.
    func awaitReplicas(_ patience: Patience, _ control: Control) -> String? {
        guard let replicated, endpoints.count - rejoining.value.killed.count > 1 else { return nil }
        guard let mark = rejoining.value.mark else { return "the replicas couldn't be checked before the load" }
        if let layout { _ = replicated.findServers(in: layout, control) }
        do {
            let found = try replicateMark(on: replicated, patience, control).found
            if let server = firstRunningServer(lackingMarkIn: found, control) {
                return "after the load, a write to the primary couldn't be read at \(server) within the start-timeout"
            }
        } catch {
            return "after the load, the driver's primary took no write (\(error))"
        }
        let found = replicated.read(mark: mark, control)
        // If the primary has lost its data, the history decides.
        if found.values.contains(true), let server = firstRunningServer(lackingMarkIn: found, control) {
            return "after the load, \(server) lacked an older write that others still had"
        }
        return ReplicaComparison().awaitEqualData(
            on: replicated, within: ReplicaComparison.patienceAfterFaults, naming: { name(of: ServerPlace($0)) },
            control)
    }

    /// Writes marks until one can be read at every running server, or the time is over. Returns the last one.
    private func replicateMark(on servers: any ReplicatedServers, _ patience: Patience, _ control: Control) throws -> (
        mark: Int, found: [ServerPlace: Bool]
    ) {
        var lag = UInt64.seconds(1)
        while true {
            // A late failover may lose a mark, so each round has a new one.
            let mark = Int.random(in: 1..<1 << 30)
            do {
                try servers.write(mark: mark, control)
            } catch  where !patience.isOver {
                Pause.milliseconds(100)
                continue
            }
            let round = Patience(nanoseconds: lag)
            repeat {
                Pause.milliseconds(50)
                let found = servers.read(mark: mark, control)
                if firstRunningServer(lackingMarkIn: found, control) == nil || patience.isOver { return (mark, found) }
            } while !round.isOver
            lag *= 2
        }
    }

    private func firstRunningServer(lackingMarkIn found: [ServerPlace: Bool], _ control: Control) -> String? {
        let known = rejoining.value
        let lacking = found.keys.sorted().filter {
            found[$0] == false && node(at: $0).map(known.killed.contains) != true
        }
        guard !lacking.isEmpty else { return nil }
        if let readable = lacking.first(where: { !known.unreadableServers.contains($0) }) {
            return name(of: readable)
        }
        // A replica that never served a read has only its link to show.
        let followers = replicated?.followers(of: found.keys.filter { found[$0] == true }, control) ?? []
        return lacking.first { !followers.contains($0) }.map {
            "\(name(of: $0)), which showed none before the load either,"
        }
    }

    private func node(at place: ServerPlace) -> Int? { layout?.member(atHost: place.host, port: place.port) }

    private func name(of place: ServerPlace) -> String { node(at: place).map { "node \($0)" } ?? "port \(place.port)" }
}

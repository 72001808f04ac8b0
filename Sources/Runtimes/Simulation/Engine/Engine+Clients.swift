import ProtocolKit
import Workload

/// The machine that a client runs on.
struct SimulatedClient {
    var clock: SimulatedClock
    var timers = TimerTable()
    var isUp = false
    var isStarting = false
    var isPaused = false
    /// Events deferred while the client is paused.
    var waiting: [Event] = []
    var starts = UInt64(0)
}

extension Engine {
    /// Starts a client with fresh state and resumes its users.
    func startClient(_ index: Int) {
        clients[index].isUp = true
        clients[index].isStarting = false
        var seeds = root.split(6).split(UInt64(index))
        for _ in 0..<clients[index].starts { seeds = seeds.split(1) }
        clients[index].starts += 1
        stepClient(self, index, .start(seed: seeds.next()), Cause())
        guard clients[index].starts > 1 else { return }
        for user in users(of: index) where !users[user].isWaiting {
            scheduleUser(user, after: drawPause(user, afterError: true))
        }
    }

    /// Stops a client at once: its connections end, and the results of its operations stay unknown.
    func killClient(_ index: Int) {
        guard clients[index].isUp else { return }
        resumeClient(index)
        coverage.clientsCrashed += 1
        clients[index].isUp = false
        clients[index].timers = TimerTable()
        var random = root.split(12).split(now).split(UInt64(index))
        for number in connections.indices where connections[number].client == index {
            closeAtClient(number)
            breakConnection(number, cutsFlight: random.chance(0.5), isSlow: false)
        }
        for user in users(of: index) where users[user].isWaiting {
            system.abandon(operationOf: user, .disconnected, in: self)
        }
    }

    func restartClient(_ index: Int) {
        guard !clients[index].isUp, !clients[index].isStarting else { return }
        clients[index].isStarting = true
        queue.push(.clientStart, at: now + 1, target: index, payload: 0)
    }

    func pauseClient(_ index: Int) {
        guard clients[index].isUp, !clients[index].isPaused else { return }
        coverage.clientsPaused += 1
        clients[index].isPaused = true
        pausedClients += 1
    }

    /// Resumes a client and delivers its deferred events in order.
    func resumeClient(_ index: Int) {
        guard clients[index].isPaused else { return }
        clients[index].isPaused = false
        pausedClients -= 1
        for event in clients[index].waiting {
            if event.kind == .clientTimer { clients[index].timers.delayEvent(event.payload, from: event.time, to: now) }
            queue.push(event.kind, at: now, target: Int(event.target), payload: event.payload)
        }
        clients[index].waiting = []
    }

    /// Defers an event if its client is paused, and returns whether it did.
    func isSetAside(_ event: Event) -> Bool {
        let client: Int
        switch event.kind {
        case .clientTimer: client = Int(event.target)
        case .user: client = Int(event.payload) / options.usersPerClient
        case .response: client = connections[responses[event.payload].connection].client
        case .clientConnect, .clientDown: client = connections[Int(event.payload)].client
        default: return false
        }
        guard clients[client].isPaused else { return false }
        clients[client].waiting.append(event)
        return true
    }

    func clientTimer(_ index: Int, _ timer: UInt32) {
        switch clients[index].timers.event(timer, at: now) {
        case .due: stepClient(self, index, .timer(TimerID(timer)), Cause())
        case .later(let time): queue.push(.clientTimer, at: time, target: index, payload: timer)
        case .stale: break
        }
    }

    @usableFromInline
    func setClientTimer(_ timer: TimerID, _ deadline: UInt64, _ index: Int) {
        let time = clients[index].clock.time(deadline, notBefore: now)
        if clients[index].timers.set(timer, at: time) {
            queue.push(.clientTimer, at: time, target: index, payload: timer.rawValue)
        }
    }

    @usableFromInline
    func cancelClientTimer(_ timer: TimerID, _ index: Int) { clients[index].timers.cancel(timer) }

    private func users(of client: Int) -> Range<Int> {
        client * options.usersPerClient..<(client + 1) * options.usersPerClient
    }
}

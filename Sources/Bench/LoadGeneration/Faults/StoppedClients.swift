import ProtocolKit

/// Follows which clients faults have stopped.
struct StoppedClients {
    /// Whether each stopped client was killed, or else paused.
    private var isKilled: [Int: Bool] = [:]

    /// Says why a fault of a client would have no effect; nil if it has one, or is another fault.
    func obstacle(to fault: Fault) -> String? {
        guard case .client(let client, let own) = fault else { return nil }
        return switch (own, isKilled[client]) {
        case (.kill, true), (.pause, true), (.resume, true): "client c\(client) was down"
        case (.pause, false): "client c\(client) was paused already"
        case (.resume, nil): "client c\(client) wasn't paused"
        case (.restart, nil), (.restart, false): "client c\(client) wasn't down"
        default: nil
        }
    }

    mutating func note(_ fault: Fault) {
        switch fault {
        case .client(let client, .kill): isKilled[client] = true
        case .client(let client, .pause): isKilled[client] = false
        case .client(let client, .restart), .client(let client, .resume): isKilled[client] = nil
        default: break
        }
    }
}

/// How a write of a ``Blackout`` has ended.
enum BlackoutOutcome {
    case written(marker: String?)
    /// Other requests have ended in its place, or it has failed. The next one may follow.
    case prepared
    case impossible
}

/// The state of the latest writes that a ``Blackout`` has asked for.
package struct BlackoutProgress: Sendable, Codable {
    /// How many are under way.
    package private(set) var open: Int
    package private(set) var answers = 0
    /// The markers of the answered writes that have one. Each is a text that only its write has sent to the servers.
    package private(set) var markers: [String] = []
    package private(set) var isImpossible = false
    /// How often another user has had to take over, after a read or an abort.
    package internal(set) var replacements = 0

    package init(open: Int, answers: Int = 0) {
        self.open = open
        self.answers = answers
    }

    package var awaitsFirstAnswer: Bool { open > 0 && answers == 0 }

    mutating func note(_ outcome: BlackoutOutcome) {
        open -= 1
        switch outcome {
        case .written(let marker):
            answers += 1
            if let marker { markers.append(marker) }
        case .prepared: break
        case .impossible: isImpossible = true
        }
    }
}

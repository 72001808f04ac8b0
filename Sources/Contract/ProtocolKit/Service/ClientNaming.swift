import Verification

/// Names the clients in a run's counter-examples as faults do, and adds the nodes that answered.
package struct ClientNaming: Sendable {
    /// How a runtime numbers its users.
    package enum Numbering: Sendable {
        /// User `n` belongs to client `n % clients`. A further user of each client works before and after the load.
        /// Those of any clients that make no load come last.
        case interleaved(clients: Int, usersPerClient: Int)
        /// The users of a client have consecutive numbers.
        case consecutive(usersPerClient: Int)

        /// A user's client, and its place among that client's users; no place if it isn't a user of the load.
        fileprivate func seat(of user: Int) -> (client: Int, place: Int?) {
            switch self {
            case .interleaved(let clients, let each):
                user < clients * each ? (user % clients, user / clients) : (user - clients * each, nil)
            case .consecutive(let each): (user / each, user % each)
            }
        }
    }

    private let judge: (any UserNamingJudge)?
    private let numbering: Numbering
    private let answers: AnswerLog?

    /// - Parameter judge: its names stay as they are, unless it is a ``UserNamingJudge``.
    package init(of judge: any HistoryJudge, _ numbering: Numbering, answers: AnswerLog? = nil) {
        self.judge = judge as? any UserNamingJudge
        self.numbering = numbering
        self.answers = answers
    }

    package func applied(to properties: [JudgedProperty]) -> [JudgedProperty] {
        properties.map { judged in
            var named = judged
            named.verdict = applied(to: judged.verdict)
            return named
        }
    }

    package func applied(to evidence: ConsistencyEvidence) -> ConsistencyEvidence {
        var named = evidence
        for place in named.levels.indices { named.levels[place].verdict = applied(to: evidence.levels[place].verdict) }
        return named
    }

    /// Renames the actors of a whole history. Finding the node of each event would take too long.
    @inline(never) @_semantics("optimize.no.crossmodule")
    package func applied(toHistory events: [Counterexample.Event]) -> [Counterexample.Event] {
        guard let judge else { return events }
        var users: [String: Int] = [:]
        for actor in Set(events.lazy.map { $0.actor }) {
            users[actor] = Int(actor.drop { !$0.isNumber }).flatMap(judge.user(numbered:))
        }
        let ofClient = Dictionary(grouping: users.values) { numbering.seat(of: $0).client }.mapValues(Set.init)
        let names = users.mapValues { name(of: $0, among: ofClient[numbering.seat(of: $0).client] ?? []) }
        return events.map { event in
            var named = event
            named.actor = names[event.actor] ?? event.actor
            return named
        }
    }

    private func applied(to verdict: Verdict) -> Verdict {
        guard let judge, var example = verdict.counterexample else { return verdict }
        let mention = /\b(?:client|user|process) (\d+)/
        func user(_ number: Substring) -> Int? { Int(number).flatMap(judge.user(numbered:)) }
        let users = example.events.map { $0.actor.firstMatch(of: mention).flatMap { user($0.1) } }
        let shown = Set(users.compactMap { $0 })
        func renamed(_ text: String) -> String {
            text.replacing(mention) { match in user(match.1).map { name(of: $0, among: shown) } ?? String(match.0) }
        }
        var cycle = example.cycle ?? []
        for case (let place, let user?) in users.enumerated() {
            var event = example.events[place]
            let former = event.actor
            event.node = judge.answerTime(of: event).flatMap { answers?.node(answering: user, at: $0) }
            event.actor = renamed(former)
            example.events[place] = event
            for link in cycle.indices { cycle[link].transaction.replace("\(former):", with: "\(event.actorAndNode):") }
        }
        for link in cycle.indices { cycle[link].transaction = renamed(cycle[link].transaction) }
        if example.cycle != nil { example.cycle = cycle }
        example.summary = renamed(example.summary)
        example.notes = example.notes.map(renamed)
        return .violated(example)
    }

    /// `c3`, or `c3.1` if another user of the same client is shown too.
    private func name(of user: Int, among shown: Set<Int>) -> String {
        let (client, place) = numbering.seat(of: user)
        let others = shown.subtracting([user]).map(numbering.seat)
        guard let place, others.contains(where: { $0.client == client && $0.place != nil }) else { return "c\(client)" }
        return "c\(client).\(place)"
    }
}

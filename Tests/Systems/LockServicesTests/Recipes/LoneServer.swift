import ByteCoding
import Locks
import ProtocolKit

@testable import LockServices

/// A system whose servers keep a ``SessionStore``.
protocol RecipeSystem: LockRecipeSystem {
    static func keys(of node: Node) -> Keyspace
}

extension ZooKeeperRecipeSystem: RecipeSystem {
    static func keys(of node: Node) -> Keyspace { node.replica.machine.keys }
}

extension EtcdRecipeSystem: RecipeSystem {
    static func keys(of node: Node) -> Keyspace { node.replica.machine.keys }
}

/// Both recipes.
let recipeSystems: [any RecipeSystem.Type] = [ZooKeeperRecipeSystem.self, EtcdRecipeSystem.self]

/// The only server of a cluster, whose disk takes no time. A test advances the clock.
struct LoneServer<System: RecipeSystem> {
    typealias Node = System.Node

    /// A message to a client.
    enum Word {
        case answer(Node.Response, RequestToken)
        case notice(Node.Response, ConnectionID)
    }

    private(set) var node: Node
    private var effects = Effects<Node>()
    private var durable = Ticket.none
    private var timers: [(name: TimerID, deadline: UInt64)] = []
    private(set) var nanoseconds = UInt64.seconds(1)
    /// The messages to clients that the test hasn't taken yet.
    var words: [Word] = []

    var now: Now { Now(monotonic: nanoseconds, wall: nanoseconds) }

    /// A server that leads.
    init(_ system: System) {
        node = system.makeNode(NodeID(0), members: [NodeID(0)])
        step(.start(Recovery(incarnation: 1, seed: 1)))
        while !node.status.isLeader { pass(milliseconds: 5) }
    }

    /// Handles inputs as one pass.
    mutating func step(_ inputs: Input<Node>...) {
        for input in inputs { node.step(input, at: now, effects: &effects) }
        while true {
            node.step(.passEnded, at: now, effects: &effects)
            perform()
            guard effects.lastTicket > durable else { return }
            durable = effects.lastTicket
            node.step(.persisted(through: durable), at: now, effects: &effects)
        }
    }

    /// Lets time pass.
    mutating func pass(milliseconds: UInt64) {
        nanoseconds += .milliseconds(milliseconds)
        while let place = timers.firstIndex(where: { $0.deadline <= nanoseconds }) {
            step(.timer(timers.remove(at: place).name))
        }
    }

    private mutating func perform() {
        let list = effects.list
        effects.removeAll()
        for effect in list {
            switch effect {
            case .reply(let response, let token, _): words.append(.answer(response, token))
            case .notify(let notice, let connection, _): words.append(.notice(notice, connection))
            case .setTimer(let name, let deadline):
                timers.removeAll { $0.name == name }
                timers.append((name, deadline))
            case .cancelTimer(let name): timers.removeAll { $0.name == name }
            default: break
            }
        }
    }
}

import ByteCoding
import SystemFiles

/// One of the requests that a system file describes.
struct Request {
    let verb: SystemFile.Verb
    /// The key or the lock, without the trial's prefix.
    var name = Bytes()
    /// The value to write. The steps of a transaction, or the fields of a bank's request, as JSON.
    var value = Bytes()
    var expected = Bytes()
    var owner = Bytes()
    /// The token of a grant, as the carrier has given it.
    var token = Bytes()
    var leaseMilliseconds = 0
    var isRead: Bool
    /// The node whose adapter should get it, if the client can reach that.
    var adapter: Int?
    /// The place of an adapter for abandoned locks, which gets it instead.
    var holder: Int?

    init(_ verb: SystemFile.Verb, _ name: Bytes = Bytes(), value: Bytes = Bytes()) {
        (self.verb, self.name, self.value, isRead) = (verb, name, value, verb.number == 0)
    }
}

extension SystemFile.Verb {
    /// Its place in `allCases`. Comparing and hashing verbs goes through their names, which is too slow for a load.
    var number: Int {
        switch self {
        case .get: 0
        case .put: 1
        case .delete: 2
        case .cas: 3
        case .create: 4
        case .acquire: 5
        case .release: 6
        case .txn: 7
        case .open: 8
        case .transfer: 9
        case .balances: 10
        case .audit: 11
        }
    }
}

/// An answer that says what became of a request.
enum Reply: Equatable {
    /// It was carried out. A read has its value, a grant its token, and a transaction its steps as JSON.
    case done(Bytes)
    /// The key is absent.
    case missing
    /// A condition didn't hold: the key has another value, the lock is busy, or the transaction has a conflict.
    case conflict
    /// A bank's transaction has ended without effect, for another reason than a lack of funds.
    case aborted
}

/// Carries one client's requests to the nodes of a system that a file describes.
protocol Carrier: AnyObject {
    var seat: Seat { get }
    var transcript: Transcript? { get set }

    /// Calls `then` with the reply, or fails the work.
    func send(_ request: Request, _ work: Pending, then: @escaping (Reply) -> Void)
    /// Fails the work because of the reply that it has just got, and counts that as its node's error.
    func reject(_ work: Pending, _ failure: Failure)
}

/// The latest request and its answer in words, for a self-test that fails.
final class Transcript: Sendable {
    private let latest = Guarded<(node: Int, request: String, answer: String?)>((0, "", nil))

    var node: Int { latest.value.node }
    var request: String { latest.value.request }
    var answer: String? { latest.value.answer }

    func sent(_ request: String, to node: Int) { latest.set((node, request, nil)) }
    func received(_ answer: String) { latest.update { $0.answer = answer } }
}

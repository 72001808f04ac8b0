import ByteCoding
import LoopbackRuntime
import ProtocolKit

/// Work with a deadline: an operation, or something that a client does on its own. It ends once.
class Pending {
    /// Where the requests of the current attempt have gone.
    enum Destination: Equatable {
        case unsent
        case node(Int)
        /// To several nodes, or to a server that isn't among the trial's addresses.
        case unknown
    }

    /// How long a client waits after a failure that may pass.
    static let pause = UInt64.milliseconds(20)

    let hub: ClientHub
    let started: UInt64
    /// When its timeout has last begun.
    var watchedSince: UInt64
    /// Until then its timeout begins anew, because its adapter is stopped on purpose.
    var patientUntil: UInt64 = 0
    private(set) var isOver = false
    /// The connection on which an answer is awaited. It is given up at the deadline.
    var connection: Connection?
    var destination = Destination.unsent
    /// The node whose adapter got the latest request.
    var adapter: Int?
    /// Whether a request has been sent that may take effect.
    var mayHaveEffect = false
    /// Whether it asks a node again and again. A deadline that cuts the last request short is no fault of that node.
    var staysWithNode = false
    /// The latest failure that didn't end the work.
    var setback: Failure?
    /// Begins the work again after a failure that may pass; nil if any failure ends it.
    var restart: (() -> Void)?
    /// Undoes what the work may have left on the servers.
    var onFailure: ((Failure) -> Void)?
    /// The same if an adapter reports a success after the deadline, or a request may have had one.
    var onLateEffect: ((_ answer: Bytes, _ node: Int) -> Void)?
    /// Returns what the work has borrowed, when it ends or begins again.
    var giveBack: (() -> Void)?

    init(_ hub: ClientHub, started: UInt64) {
        self.hub = hub
        self.started = started
        watchedSince = started
    }

    /// Ends the work, and returns whether it was still under way.
    @discardableResult
    final func finish() -> Bool {
        guard !isOver else { return false }
        (isOver, connection, restart, onFailure) = (true, nil, nil, nil)
        giveBack.take()?()
        return true
    }

    /// Begins again if that is safe and may help, and otherwise ends the work.
    final func fail(_ failure: Failure) {
        guard !isOver else { return }
        staysWithNode = false
        guard failure.isPassing else { return end(with: failure) }
        (setback, connection, mayHaveEffect) = (failure, nil, false)
        destination = .unsent
        giveBack.take()?()
        hub.after(Self.pause) { [self] in
            if let restart { restart() } else { end(with: failure) }
        }
    }

    /// Ends the work at its deadline.
    final func expire() {
        let (silent, text) = (connection, "no answer in time")
        end(with: mayHaveEffect ? .unknown(.timedOut, text) : setback ?? .notDone(.unreachable, text)) {
            silent?.giveUp(.unknown(.timedOut, text))
        }
    }

    /// - Parameter first: runs when the work counts as over, and before what it has borrowed can be used again.
    private func end(with failure: Failure, first: () -> Void = {}) {
        let (undo, borrowed) = (onFailure, giveBack.take())
        guard finish() else { return }
        first()
        borrowed?()
        undo?(failure)
        didFail(failure)
    }

    func didFail(_ failure: Failure) {}
}

/// Work that has a result.
final class Call<Value>: Pending {
    private let complete: (Result<Value, Failure>) -> Void

    init(_ hub: ClientHub, started: UInt64, complete: @escaping (Result<Value, Failure>) -> Void) {
        self.complete = complete
        super.init(hub, started: started)
    }

    /// A call whose value doesn't matter. It answers the other call with true, or fails it.
    convenience init(passingSuccessTo other: Call<Bool>) {
        self.init(other.hub, started: other.started) { outcome in
            switch outcome {
            case .success: other.answer(true)
            case .failure(let failure): other.fail(failure)
            }
        }
        other.onFailure = { [self] _ in expire() }
    }

    func answer(_ value: Value) {
        guard finish() else { return }
        hub.answerSource.node = if case .node(let node) = destination { Int32(node) } else { AnswerLog.unknown }
        complete(.success(value))
        hub.answerSource.node = AnswerLog.unknown
    }

    override func didFail(_ failure: Failure) { complete(.failure(failure)) }
}

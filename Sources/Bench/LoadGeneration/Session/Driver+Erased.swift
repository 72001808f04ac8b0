import LoopbackRuntime
import ProtocolKit

// Calls for code that doesn't know the driver's service.
extension Driver {
    var followers: Set<Int> { (self as? any NodeNamingDriver)?.answerSource.followers ?? [] }

    func invoke(_ client: Int, _ id: OperationID, erased operation: any Sendable, at now: UInt64) {
        guard let operation = operation as? Operation else { preconditionFailure("a judge knows its own service") }
        invoke(client, id, operation, at: now)
    }

    func report(to handler: @escaping (Int, OperationID, Any, OperationError?, UInt64) -> Void) {
        onComplete = { client, id, completion, now in
            switch completion {
            case .answered: handler(client, id, completion, nil, now)
            case .failed(let error), .indeterminate(let error): handler(client, id, completion, error, now)
            }
        }
    }
}

import ProtocolKit

extension Completion {
    /// The error, if the operation definitely had no effect.
    var definiteError: OperationError? { if case .failed(let error) = self { error } else { nil } }

    /// The error, if the operation may have taken effect.
    var indefiniteError: OperationError? { if case .indeterminate(let error) = self { error } else { nil } }
}

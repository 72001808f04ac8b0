/// The result of one checking method for the operations of one key.
enum KeyJudgement {
    /// The operations satisfy the model.
    case holds
    /// The operations violate the model; `window` shows why.
    case violated(reason: String, window: [KeyValueOperation])
    /// The method could not decide within its budget.
    case unknown(reason: String)
    /// The method does not apply to these operations, and says nothing.
    case notApplicable
}

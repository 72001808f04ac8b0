/// An invalid workload specification.
public enum WorkloadError: Error, Equatable, Sendable, CustomStringConvertible {
    /// Text that can't be parsed, with the reason and the valid forms.
    case unreadable(subject: String, text: String, reason: String, validForms: [String])
    /// Values that parse but can't be used; the reason says what is allowed.
    case impossible(subject: String, reason: String)

    /// The error message, including the valid forms.
    public var description: String {
        switch self {
        case .unreadable(let subject, let text, let reason, let validForms):
            "\(subject) '\(text)': \(reason); valid forms: \(validForms.joined(separator: ", "))"
        case .impossible(let subject, let reason):
            "\(subject): \(reason)"
        }
    }
}

/// A number as a person writes it: `10`, not `10.0`.
func plainText(_ number: Double) -> String {
    let text = "\(number)"
    return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
}

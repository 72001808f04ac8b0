/// Why bytes aren't RESP2 (or exceed this codec's bounds). The connection can't be read any further.
public enum RESPError: Error, Equatable, Sendable {
    /// A line, bulk string or array longer than its bound.
    case tooLarge(what: String, limit: Int)
    /// A byte that is invalid at its position.
    case unexpectedByte(UInt8, expected: String)
    /// A malformed length or number.
    case invalidNumber
    /// Arrays nested deeper than the bound.
    case tooDeep(limit: Int)
}

extension RESPError: CustomStringConvertible {
    /// The error message, worded as in Redis.
    public var description: String {
        switch self {
        case .tooLarge(let what, let limit): "Protocol error: \(what) exceeds the limit of \(limit)"
        case .unexpectedByte(let byte, let expected): "Protocol error: expected \(expected), got byte \(byte)"
        case .invalidNumber: "Protocol error: invalid length or number"
        case .tooDeep(let limit): "Protocol error: arrays nested deeper than \(limit)"
        }
    }
}

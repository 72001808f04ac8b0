/// The operations that delete everything a load may have written to external servers.
public struct Removals<Operation: Sendable>: Sendable {
    /// The number of operations.
    public var count: Int
    /// Returns the operation at an index below ``count``.
    public var operation: @Sendable (_ place: Int) -> Operation
    /// An equivalent shell command that prints one delete command per line, as input for `redis-cli`.
    public var shellCommand: String

    /// Creates a list of removals.
    public init(count: Int, shellCommand: String, operation: @escaping @Sendable (_ place: Int) -> Operation) {
        self.count = count
        self.shellCommand = shellCommand
        self.operation = operation
    }
}

/// The key prefix that separates one load's keys from other data on shared servers.
package enum NamePrefix {
    /// The default start of every prefix.
    package static let usual = "coordbench:"
    private static let randomCharacters = 8
    private static let alphabet = Array("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz")

    /// Returns a unique prefix: `start` or the default, followed by 47 random bits.
    package static func drawn(behind start: String?) -> String {
        (start ?? usual) + String((0..<randomCharacters).map { _ in alphabet[Int.random(in: alphabet.indices)] }) + ":"
    }
}

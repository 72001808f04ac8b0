import ByteCoding
import RESP

/// A request whose command can follow a protocol-specific prefix: `AFTER 17 GET key`.
public protocol PrefixedRequest: ReplicatedRequest {
    /// Parses the command that starts at argument `base` of a longer command.
    init(_ command: RESPCommand, from base: Int) throws(CommandError)
    /// Appends the command after `count` arguments, which `prefix` writes.
    func encode(into writer: inout ByteWriter, behind count: Int, _ prefix: (inout ByteWriter) -> Void)
}

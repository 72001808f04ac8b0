import ProtocolKit

extension Consul {
    /// The start of a load's keys in Consul, which is as long as the prefix that the trial has drawn.
    ///
    /// Consul 1.21.5 refuses a key with a colon, so coordbench's own colons become hyphens. A user's `--key-prefix` stays
    /// as it is, because a token's rights may name it.
    static func keyPrefix(for drawn: String) -> String {
        let isUsual = drawn.hasPrefix(NamePrefix.usual) && drawn.count == NamePrefix.drawn(behind: nil).count
        if isUsual { return drawn.replacing(":", with: "-") }
        return drawn.hasSuffix(":") ? drawn.dropLast() + "-" : drawn
    }
}

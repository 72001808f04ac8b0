import ProtocolKit

extension SystemOptions {
    /// The default options with some changes.
    static func with(_ change: (inout Self) -> Void) -> Self {
        var options = Self()
        change(&options)
        return options
    }
}

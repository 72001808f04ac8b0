import ProtocolKit

/// The facts about an outside system that hold for all its options. They come from its type, or from a system file.
package struct OutsideKind: Sendable {
    package let schemes: [String]
    /// The rules for its addresses, if they aren't those of the Redis protocol.
    package let addressRules: AddressRules?
    /// The durabilities with which it is started, the default first; empty if it isn't started, or doesn't say.
    package let durabilities: [Durability]
    /// Whether a trial with faults gives operations a fifth of the usual timeout. A client that waits for a node which
    /// is cut off can't notice its stale reads.
    package var isImpatientUnderFaults = false
    package let make: @Sendable (VariantOptions) throws(OptionError) -> any ConfiguredSystem

    package init(
        schemes: [String], addressRules: AddressRules?, durabilities: [Durability],
        make: @escaping @Sendable (VariantOptions) throws(OptionError) -> any ConfiguredSystem
    ) {
        (self.schemes, self.addressRules, self.durabilities, self.make) = (schemes, addressRules, durabilities, make)
    }

    init<System: OutsideSystem>(_ type: System.Type) {
        self.init(schemes: type.schemes, addressRules: nil, durabilities: type.durabilities) {
            options throws(OptionError) in
            AddedSystem(system: try System(options: options))
        }
    }
}

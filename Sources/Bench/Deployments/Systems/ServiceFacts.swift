import ProtocolKit
import Records

/// The operations of a service, as scenarios need to know them.
package struct ServiceFacts: Sendable, Hashable {
    /// The service's name: `key-value`, `lock`, `bank` ...
    package var name: String
    /// The kinds of operation, each with rows of its own.
    package var kinds: [String]
    package var defaultMix: String
    /// The settings that have no effect on the service, although systems of its kind take them.
    package var ignoredSettings: [TrialSetting] = []
    package var profile = ServiceProfile()
    /// Whether its users hold locks until a follow-up releases them.
    package var hasHolders = false
    /// Whether its writes show only in sums, as transfers do in balances.
    package var hasSummedWrites = false

    package init(
        name: String, kinds: [String], defaultMix: String, ignoredSettings: [TrialSetting] = [],
        profile: ServiceProfile = ServiceProfile(), hasHolders: Bool = false
    ) {
        self.name = name
        self.kinds = kinds
        self.defaultMix = defaultMix
        self.ignoredSettings = ignoredSettings
        self.profile = profile
        self.hasHolders = hasHolders
    }
}

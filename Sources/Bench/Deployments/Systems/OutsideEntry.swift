import ProtocolKit

/// An outside system as the catalogue takes it.
package struct OutsideEntry: Sendable {
    package let descriptor: SystemDescriptor
    /// Whether coordbench can start its servers.
    package let isStarted: Bool
    package var load: LoadEntry
    package var aliases: [String] = []

    package init(_ descriptor: SystemDescriptor, isStarted: Bool, load: LoadEntry) {
        self.descriptor = descriptor
        self.isStarted = isStarted
        self.load = load
    }
}

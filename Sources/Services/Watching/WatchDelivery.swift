import ByteCoding

/// A state of a key that a watcher has learnt.
package struct WatchDelivery {
    /// How the watcher has learnt it.
    package enum Source {
        /// The server has told the watcher of a change.
        case event
        /// The watcher has read the key, because its watch couldn't go on from its revision.
        case read
        /// The watcher has read the key while its watch was set, and the server hadn't told it of a change.
        case probe
    }

    package let source: Source
    package let revision: UInt64
    package let value: Bytes
    /// The change that the server reported in place of a write of the key, such as `a deletion`; nil for a write.
    package var otherChange: String?

    package init(source: Source, revision: UInt64, value: Bytes, otherChange: String? = nil) {
        self.source = source
        self.revision = revision
        self.value = value
        self.otherChange = otherChange
    }
}

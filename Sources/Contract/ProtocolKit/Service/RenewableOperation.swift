/// A write whose keys can be written anew after a loss of power. Recovery may have kept the locks of a write that it
/// has undone, and the next restart would free them.
package protocol RenewableOperation {
    /// Writes that together reach the first 1,000 keys of a load. Only their renewals are sent.
    static func writesToFirstKeys(options: WorkloadOptions) -> [Self]

    /// Whether a declined renewal has shown that its keys are served, as a refusal for lack of funds has.
    static func showsService(_ declined: any Sendable) -> Bool

    /// The reads that must come first, since a renewal would hide the loss of an earlier write.
    var readsBeforeRenewal: [Self] { get }

    /// Another write to its keys; nil if it writes nothing.
    ///
    /// - Parameters:
    ///   - serial: differs from call to call, and makes the write unique.
    ///   - users: the number of the load's users.
    func renewal(serial: Int, users: Int, options: WorkloadOptions) -> Self?
}

extension RenewableOperation {
    package static func showsService(_ declined: any Sendable) -> Bool { false }
}

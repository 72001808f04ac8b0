import Records

/// Looks at one server from any thread, with a request that changes nothing.
package struct PresenceProbe: Sendable {
    /// It may wait long for a silent server, unless it is stopped.
    package typealias Look = @Sendable (_ isStopped: @escaping @Sendable () -> Bool) -> Presence

    /// The server's address, if it isn't among those of the deployment.
    package let unlistedAddress: String?
    package let look: Look

    package init(unlistedAddress: String? = nil, look: @escaping Look) {
        self.unlistedAddress = unlistedAddress
        self.look = look
    }
}

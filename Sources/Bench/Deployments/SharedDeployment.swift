/// Running servers that others use too, and that are looked after while a trial has data on them.
///
/// One thread beside the trial's calls ``danger()`` and ``beat(_:)``.
package protocol SharedDeployment: Deployment {
    /// Why the load must stop before it harms other users; nil if it may go on.
    func danger() -> String?
    /// Writes the trial's heartbeat, by which `coordbench clean` knows that the trial runs.
    func beat(_ number: Int) throws
    /// Whether the trial's heartbeat is gone from the servers.
    func lacksHeartbeat() throws -> Bool
    /// Deletes the heartbeat, unless ``Deployment/removeData()`` does.
    func removeHeartbeat() throws
    /// Removes what the load's clients have missed, after they have deleted key by key.
    func finishRemoval() throws
    /// Whether another of the servers may take the primary's place without the load's clients following it.
    var mayFailOverUnfollowed: Bool { get }
}

extension SharedDeployment {
    package var mayFailOverUnfollowed: Bool { false }
}

import ProtocolKit

/// Planted faults for tests of the checkers. Each disables a rule of the recipes or of their store.
enum RecipeFault: String, PlantedFault {
    // The client.
    case noSecondLook =
        "no-second-look: a client rechecks that it is first after its predecessor is deleted"
    case lateWatch = "late-watch: a client that finds its predecessor gone when it sets the watch looks again"
    case keepWithdrawn = "keep-withdrawn: an abandoned acquisition deletes its node"
    case forgetLostReply =
        "forget-lost-reply: a client whose creation wasn't answered looks for the node before it creates another"
    // The store.
    case loseWatches = "lose-watches: a session that watches a node is notified of its deletion"
    case endKeysWithConnection = "end-keys-early: a node lives as long as its session, whichever connection that uses"
    case noFence = "no-fence: the resource refuses stale tokens"
}

/// What a user beside the load does, if its requests need processes of their own.
package enum LeaseTester: Equatable {
    case abandoning
    /// Each has the position among its kind.
    case racing(Int)
    case busy(Int)
    /// Its process is to be stopped for longer than its lease.
    case paused(Int)
    case standingRival(Int)
}

extension PlannedTrial {
    /// Each test of leases has a range of numbers among the further users of a client.
    package static let usersOfLateRelease = 432..<435
    package static let usersAfterPause = 440..<488
    package static let standingHolders = 488..<497
    package static let standingRivals = 497..<506
    package static let firstRacingUser = standingRivals.upperBound
    package static let firstAbandoningUser = 512
    package static let firstBusyUser = 65_536
    /// The next two ranges are of busy users too.
    package static let firstUserOfCommands = 98_304
    package static let firstTouchingUser = 114_688
    package static let firstPausedUser = 131_072
    package static let firstIdleUser = 196_608
    package static let firstFailingRival = 229_376
    package static let firstCrowdUser = 245_760

    /// The owner's number of one of a client's further users. The users of the load and of scripts have the lower ones.
    package func owner(ofFurtherUser user: Int, client: Int) -> Int { (inFlight + 1 + user) * clients + client }

    /// An owner's number among its client's further users. It is negative for all other users.
    package func furtherUser(owner: Int) -> Int { owner / clients - inFlight - 1 }

    /// Nil for all other users.
    package func leaseTester(owner: Int) -> LeaseTester? {
        switch furtherUser(owner: owner) {
        case ..<Self.standingRivals.lowerBound, Self.firstCrowdUser...: nil
        case let user where Self.standingRivals.contains(user): .standingRival(user - Self.standingRivals.lowerBound)
        case let user where user < Self.firstAbandoningUser: .racing(user - Self.firstRacingUser)
        case ..<Self.firstBusyUser: .abandoning
        case let user where user < Self.firstPausedUser: .busy(user - Self.firstBusyUser)
        case let user: .paused(user - Self.firstPausedUser)
        }
    }
}

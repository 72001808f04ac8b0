// A dead client asks for nothing. If its operations counted as waiting, the figures would blame the system for them.
extension LoadMachine {
    /// Takes back an operation that a killed client hasn't sent. Its user stays busy, so that it draws no other.
    mutating func withdraw(_ user: Int, at now: UInt64) {
        guard !users[user].isWithdrawn else { return }
        users[user].isWithdrawn = true
        activeUsers -= 1
        recorder.withdraw(user: user, intended: users[user].intended, at: now)
    }

    /// Offers that operation anew, when its client has been restarted.
    mutating func renew(_ user: Int, at now: UInt64) {
        guard users[user].isWithdrawn else { return }
        users[user].isWithdrawn = false
        _ = offer(user, .retry, intended: now)
    }
}

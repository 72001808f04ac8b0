import ProtocolKit

extension PlannedTrial {
    /// The longest round trip of the surroundings, with the time that they add to every sync.
    package var paceOfSurroundings: Pace {
        let sync = durability == .synced ? surroundings.disk.latency.usualNanoseconds : 0
        return Pace(nanoseconds: surroundings.longestRoundTrip + sync)
    }

    /// The pace that the trial's default timeouts follow.
    package var pace: Pace {
        (try? pacedVariant())?.options.pace ?? paceOfSurroundings
    }

    /// The system with the user's options, and with the pace that the trial gives it.
    package func pacedVariant() throws(OptionError) -> Variant {
        guard var parsed = system else { return try Variant(parsing: variant) }
        if let paceMilliseconds { parsed.options = parsed.options.following(Pace(milliseconds: paceMilliseconds)) }
        return parsed
    }

    /// The system as a command that repeats the trial names it.
    package var variantToRepeat: String {
        guard let paceMilliseconds, paceMilliseconds != paceOfSurroundings.milliseconds else { return variant }
        return (try? pacedVariant())?.description ?? variant
    }

    /// ``variantToRepeat``, with a system file's path in place of its name.
    package var subjectToRepeat: String {
        systemFile.map { $0 + variant.drop { $0 != "[" } } ?? variantToRepeat
    }

    /// The timeout of an operation unless the user chooses one, in nanoseconds.
    package var usualTimeoutNanoseconds: UInt64 {
        min(pace.timeout(TrialDefaults.timeoutNanoseconds), .seconds(600))
    }

    /// A lock's lease unless the user chooses one, in nanoseconds.
    package var usualLeaseNanoseconds: UInt64 {
        let usual = TrialDefaults.leaseNanoseconds
        return TrialSetting.lease.matters(to: self) ? min(pace.timeout(usual), .seconds(3_600)) : usual
    }
}

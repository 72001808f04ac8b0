import ProtocolKit

extension SimulationOptions {
    /// The longest round trip that the simulator's own times suit, and those of a system's circumstances. They are
    /// shorter than a system's defaults, so that much happens in a run.
    private static let usualMilliseconds = 10

    /// The longest round trip between regions, with typical delays of two messages and a sync.
    var pace: Pace {
        let sync = durability == .synced ? (disk.minimumSyncNanoseconds + disk.maximumSyncNanoseconds) / 2 : 0
        return Pace(nanoseconds: network.regions.longestRoundTrip + 2 * network.delay.typical + sync)
    }

    /// Stretches every time that the user hasn't chosen to the run's network and disks.
    mutating func followPace(of descriptor: SystemDescriptor) {
        let (pace, factor) = (pace, pace.factor(suiting: Self.usualMilliseconds))
        followsPace = false
        for option in descriptor.options where presetOptions.contains(option.name) {
            guard let rule = option.rule, let usual = variant[option.name].flatMap({ UInt64($0) }) else { continue }
            // The shortest presets are there to expire often. On one machine they still span a few round trips.
            let least = usual == 0 ? 0 : 5 * UInt64(pace.milliseconds)
            let time = option.bounded(rule == .timeout ? max(usual * factor, least) : pace.pause(usual))
            choose(VariantOptions([(option.name, "\(time)")]))
        }
        if descriptor.hasPace { variant = variant.following(pace) }
        func stretch(_ time: inout UInt64, unlessChosen name: String) {
            if chosenTimes[name] == nil { time = min(time * factor, .seconds(3_600)) }
        }
        stretch(&operationTimeoutNanoseconds, unlessChosen: "timeout")
        stretch(&workload.leaseNanoseconds, unlessChosen: "lease")
        stretch(&workload.holdNanoseconds, unlessChosen: "hold")
        stretch(&thinkNanoseconds, unlessChosen: "think")
        network.detectionNanoseconds *= factor
        chaosLimitNanoseconds *= factor
        livenessLimitNanoseconds *= factor
        convergenceLimitNanoseconds *= factor
        guard case .random(var rates, let swarm) = faults else { return }
        for kind in FaultRates.Kind.allCases where chosenTimes[kind.name] == nil {
            let (interval, duration) = (rates[kind].interval, rates[kind].duration)
            rates[kind] = FaultRates.Rate(
                every: interval * factor, lasting: duration.lowerBound * factor...duration.upperBound * factor)
        }
        faults = .random(rates, swarm: swarm)
    }

    /// The same run without the timeouts, the lease and the pace that the user has chosen.
    func withDefaultTimeouts(of system: SimulatedSystem) -> SimulationOptions {
        var (options, usual) = (self, Self.usual(for: system))
        let names = system.descriptor.options.filter { $0.rule == .timeout }.map(\.name) + [Pace.option]
        let chosen = Set(names).subtracting(presetOptions)
        usual.variant.values.removeAll { !chosen.contains($0.name) }
        options.variant.values = variant.values.filter { !chosen.contains($0.name) } + usual.variant.values
        options.presetOptions.formUnion(usual.variant.values.map(\.name))
        if options.chosenTimes.removeValue(forKey: "timeout") != nil {
            options.operationTimeoutNanoseconds = usual.operationTimeoutNanoseconds
        }
        if options.chosenTimes.removeValue(forKey: "lease") != nil {
            options.workload.leaseNanoseconds = usual.workload.leaseNanoseconds
        }
        options.traceLimit = 0
        return options
    }

    /// Says which of the user's timeouts are too short for a pace; nil if none is.
    func objectionToTimeouts(of system: SimulatedSystem, at pace: Pace) -> String? {
        let own = VariantOptions(variant.values.filter { !presetOptions.contains($0.name) })
        var chosen = ChosenTimeout.all(in: own, of: system.descriptor)
        let usual = Self.usual(for: system)
        let times = [
            ("timeout", operationTimeoutNanoseconds, usual.operationTimeoutNanoseconds),
            ("lease", workload.leaseNanoseconds, usual.workload.leaseNanoseconds),
        ]
        for (name, time, preset) in times {
            guard let clause = chosenTimes[name] else { continue }
            chosen.append(ChosenTimeout("'\(clause)'", chosen: time, usual: preset, suits: Self.usualMilliseconds))
        }
        return ChosenTimeout.objection(to: chosen, at: pace)
    }
}

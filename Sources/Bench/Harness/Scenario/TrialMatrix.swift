import ProtocolKit
import Records
import Workload

/// Lists of settings that yield one trial per combination: one entry of a scenario's `trials`, or the flags of a
/// command line.
///
/// An empty list stands for the default, which may differ from system to system. How each setting gets in here, and
/// from here into a trial, is the table in ``SettingReading``.
package struct TrialMatrix: Sendable {
    /// The heading of its rows in reports; nil for the scenario's name.
    package var group: Placed<String>?
    package var place: ScenarioPlace
    package var systems: [Placed<Variant>] = []
    package var nodes: [Placed<Int>] = []
    package var durability: [Placed<Durability>] = []
    package var isolation: [Placed<PlannedTrial.Isolation>] = []
    /// The addresses as typed. A text may name several servers, and hold a password.
    package var connect: [Placed<String>] = []
    /// The prefix of all keys on external servers; nil for the default.
    package var keyPrefix: Placed<String>?
    package var clients: [Placed<Int>] = []
    package var inFlight: [Placed<Int>] = []
    package var threads: [Placed<Int>] = []
    /// Operations offered per second; empty for a closed loop.
    package var rate: [Placed<Double>] = []
    package var arrival: [Placed<ArrivalLaw>] = []
    /// How an open loop's rate moves over the window.
    package var shape: [Placed<RateShape>] = []
    package var think: [Placed<ThinkTime>] = []
    package var keys: [Placed<KeyDistribution>] = []
    package var keyCount: [Placed<Int>] = []
    /// Shares of the kinds of operation, as text, since its names depend on the system.
    package var mix: [Placed<String>] = []
    package var valueSize: [Placed<SizeDistribution>] = []
    package var transaction: [Placed<TransactionShape?>] = []
    /// How long a lock is held, nanoseconds.
    package var hold: [Placed<UInt64>] = []
    /// How long a lease lasts, nanoseconds.
    package var lease: [Placed<UInt64>] = []
    /// The measured window in nanoseconds.
    package var duration: [Placed<UInt64>] = []
    /// The unmeasured warm-up time in nanoseconds.
    package var warmUp: [Placed<UInt64>] = []
    package var requests: Placed<Int>?
    /// Nanoseconds after which an operation counts as timed out.
    package var timeout: [Placed<UInt64>] = []
    /// Faults during the window, with their times.
    package var faults: [Placed<TimedFault>] = []
    /// True for the simulator; nil for sockets.
    var runtime: [Placed<Bool?>] = []
    /// The parts of the surroundings; nil for a value that adds nothing.
    var rtt: [Placed<UInt64?>] = []
    var jitter: [Placed<UInt64?>] = []
    var bandwidth: [Placed<UInt64?>] = []
    var regions: [Placed<RegionTable?>] = []
    var syncLatency: [Placed<SyncLatency?>] = []
    var diskBandwidth: [Placed<UInt64?>] = []
    var capacity: [Placed<NodeCapacity?>] = []
    var retry: [Placed<RetryRule?>] = []
    /// Groups of clients that do different things; empty if all are alike.
    package var population: [Placed<UserGroup>] = []
    /// The objectives of a search for the highest rate that meets them all; empty for no search.
    package var findMax: [Placed<SaturationObjective>] = []
    /// The search's tolerance, as a fraction of the rate.
    package var findMaxTolerance: Placed<Double>?
    /// The maximum number of trials of such a search; nil for the usual bound.
    var mostSearchSteps: Int?
    /// The number of repetitions of each trial, if given.
    var givenRepetitions: Placed<Int>?
    package var judge: [Placed<Bool>] = []
    package var seed: [Placed<UInt64>] = []
    /// How the values of a setting were read, where they could have been meant otherwise.
    var doubts: [TrialSetting: String] = [:]

    package enum ArrivalLaw: Sendable, Hashable {
        /// The next operation starts when the last has ended.
        case closed
        case constant
        case poisson
        /// Evenly spaced bursts of this many operations.
        case burst(Int)
        case trace(String)
    }

    package init(at place: ScenarioPlace) { self.place = place }

    package var repetitions: Placed<Int> {
        get { givenRepetitions ?? Placed(1, at: .builtIn) }
        set { givenRepetitions = newValue }
    }
}

extension TrialMatrix {
    /// Replaces a field's values.
    ///
    /// - Throws: ``ScenarioError`` at the value that can't be read or is out of bounds.
    package mutating func set(_ setting: TrialSetting, to texts: [Placed<String>]) throws(ScenarioError) {
        guard !texts.isEmpty else {
            throw ScenarioError("\(setting.rawValue) has no value; for example \(setting.facts.example)", at: place)
        }
        if setting.facts.number == .one, texts.count > 1 {
            throw ScenarioError("\(setting.rawValue) takes one value, not a list", at: texts[1].place)
        }
        try setting.reading.read(&self, texts)
        var seen: Set<String> = []
        if setting != .connect, let twice = texts.first(where: { !seen.insert($0.value).inserted }) {
            throw ScenarioError("\(setting.rawValue) has '\(twice.value)' twice", at: twice.place)
        }
    }

    /// Replaces a field's values by what a person has typed.
    mutating func set(_ setting: TrialSetting, typed values: TypedValues) throws(ScenarioError) {
        try set(setting, to: values.texts)
        doubts[setting] = values.doubt
    }

    /// Sets a field to a default if it has no value yet.
    mutating func setUnlessGiven(_ setting: TrialSetting, to text: String) throws(ScenarioError) {
        guard setting.reading.split(self).isEmpty else { return }
        try set(setting, to: [Placed(text, at: .builtIn)])
    }

    /// All combinations, as matrices with one value per setting.
    ///
    /// - Throws: ``ScenarioError`` if there are more than a plan may have.
    func combinations() throws(ScenarioError) -> [TrialMatrix] {
        // Concurrency varies fastest, so consecutive trials differ in it.
        let fastest: [TrialSetting] = [.clients, .inFlight]
        let order = TrialSetting.allCases.filter { $0 != .systems && !fastest.contains($0) } + fastest
        var all = [self]
        for setting in order where setting.facts.number == .each {
            let reading = setting.reading
            let count = reading.split(self).count
            guard count > 1 else { continue }
            guard all.count * count * max(1, systems.count) <= Plan.mostTrials else {
                throw ScenarioError(
                    "the lists come to more than \(Plan.mostTrials) trials; shorten one or write several entries",
                    at: place)
            }
            all = all.flatMap(reading.split)
        }
        return all
    }
}

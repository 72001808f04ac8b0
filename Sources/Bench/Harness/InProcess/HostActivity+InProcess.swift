import Measurement

extension HostActivity {
    /// The counters now, with the processor time of this process.
    static var withThisProcess: HostActivity? {
        var activity = try? now()
        activity?.ownNanoseconds = MonotonicClock.processCPU()
        return activity
    }
}

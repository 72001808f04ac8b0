import InputFiles
import ProtocolKit
import Records

extension TrialMatrix {
    /// The share of their capacity that servers behind a balancer are offered by default.
    private static let usualLoad = 0.7
    /// The highest default rate, which one generator keeps on any machine.
    private static let highestRate = 20_000.0
    /// The requests in flight of all balancers together, which leave room for the servers' queues.
    private static let usualInFlight = 2_048

    /// Fills in the load under which balancers differ: one balancer, with many requests in flight, at a fixed rate.
    ///
    /// With the usual defaults each balancer has one request at a time, so it knows nothing and all policies do alike.
    ///
    /// - Parameter capacity: the requests a second that the servers can serve together; nil if it is unknown.
    mutating func fillBalancingDefaults(capacity: Double?) {
        guard !has(.population) else { return }
        if let capacity, !has(.rate), !has(.arrival), !has(.think), !has(.findMax), !has(.inFlight) {
            self.rate = [Placed(min(Self.highestRate, max(1, (capacity * Self.usualLoad).rounded())), at: .builtIn)]
        }
        if !has(.arrival), has(.rate) { self.arrival = [Placed(.poisson, at: .builtIn)] }
        if !has(.clients) { self.clients = [Placed(1, at: .builtIn)] }
        guard !has(.inFlight) else { return }
        let isClosed = if case .closed? = self.arrival.first?.value { true } else { !has(.arrival) && !has(.findMax) }
        let users = isClosed ? TrialDefaults.clients : Self.usualInFlight
        self.inFlight = [Placed(max(1, users / max(1, self.clients[0].value)), at: .builtIn)]
    }
}

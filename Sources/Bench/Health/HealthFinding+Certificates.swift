import Records

extension HealthFinding {
    private static let fewestDays: Int64 = 14

    /// Judges the times at which the servers' certificates end, from the first.
    ///
    /// - Parameter areAccepted: whether all servers could be asked. Clients needn't check certificates.
    static func certificates(_ ends: [String: WallTime], at now: WallTime, areAccepted: Bool) -> [HealthFinding] {
        ends.sorted { ($0.value, $0.key) < ($1.value, $1.key) }.map { name, end in
            let date = end.description.prefix(16).replacing("T", with: " at ")
            let found = "the certificate chain of \(name) \(end < now ? "ended" : "ends") on \(date) UTC"
            let days = (end.millisecondsSince1970 - now.millisecondsSince1970) / 86_400_000
            guard days < fewestDays else { return HealthFinding(.ok, .certificate, found) }
            return HealthFinding(
                end < now && !areAccepted ? .failure : .warning, .certificate, found,
                advice: "Renew the server's certificate or that of its authority, and let the server load it.",
                source: end < now ? nil : "\(fewestDays) days, \(HealthRules.own)")
        }
    }
}

import Records

/// How a trial's useful work was shared among its clients.
struct ClientShares {
    /// Each client's operations over an even share, the best served first.
    private let shares: [(client: Int, share: Double)]
    private let plan: PlannedTrial

    private static let mostBars = (text: 16, plot: 64)
    /// A client within this distance of an even share isn't named.
    private static let even = 0.1

    /// Nil unless several clients did some work.
    init?(_ record: TrialRecord) {
        let counts = record.completedPerClient.map { Double($0) }
        let mean = counts.reduce(0, +) / Double(max(1, counts.count))
        guard counts.count > 1, mean > 0 else { return nil }
        shares = counts.enumerated().map { (client: $0, share: $1 / mean) }.sorted { $0.share > $1.share }
        plan = record.plan
    }

    private var noun: String { plan.runsThreads ? "thread" : "client" }

    /// Evenly spaced shares, with the highest and the lowest.
    private func sample(_ most: Int) -> [Double] {
        let count = min(shares.count, most)
        return (0..<count).map { shares[$0 * (shares.count - 1) / (count - 1)].share }
    }

    /// A bar for each client, and the one that is furthest from an even share.
    var line: String {
        let (most, least) = (shares[0], shares[shares.count - 1])
        let named = least.share < 1 - Self.even ? least : most.share > 1 + Self.even ? most : nil
        let finding = named.map { client, share in
            "\(plan.runsThreads ? "thread " : "c")\(client) got \(share > 1 ? HumanUnits.fixed(share * 100, 0) + " %" : HumanUnits.percent(share)) of an even share"
        }
        return
            "Work by \(noun): \(Strip.text(sample(Self.mostBars.text))) \(finding ?? "all within 10 % of an even share")"
    }

    var plot: Plot {
        let bars = sample(Self.mostBars.plot)
        let points = bars.enumerated().flatMap { column, top in
            let (left, right) = (Double(column) + 0.1, Double(column) + 0.9)
            return [
                Plot.Point(x: left, y: 0), Plot.Point(x: left, y: top), Plot.Point(x: right, y: top),
                Plot.Point(x: right, y: 0),
            ]
        }
        let panel = Plot.Panel(
            title: "operations of each \(noun), over an even share",
            axis: .fromZero(of: [max(1.2, bars[0])], text: { "\(HumanUnits.fixed($0 * 100, 0)) %" }),
            lines: [Plot.Line(name: "", colour: 2, stroke: .area, points: points)], height: 130)
        let label = "\(HumanUnits.count(shares.count)) \(noun)s, the best served first"
        return Plot(x: Axis(label: label, scale: .linear(0...Double(bars.count)), ticks: []), panels: [panel])
    }
}

/// A saturation search that is made several times in a row.
///
/// The interval of one search assumes that the highest rate stays the same while it runs. On a real machine that rate
/// wanders, and only the spread of independent searches shows by how much. Like ``SaturationSearch``, this is a pure
/// function of the measurements so far.
package struct RepeatedSearch: Sendable {
    /// The rate to measure next; nil once all searches have ended.
    package private(set) var nextRate: Double?
    /// The answer of the search with the median rate. Before the first search has ended, it is provisional.
    package private(set) var answer = SaturationAnswer.unknown(reason: .steps)
    /// The rates that the finished searches found, in order.
    package private(set) var rates: [Double] = []
    /// The range in which another answer falls nine times out of ten; nil unless several searches have each found one.
    package private(set) var bounds: ClosedRange<Double>?

    /// The level of the prediction interval. It is above 90 %, because neighbouring searches are more alike than distant
    /// ones, so that their spread is too small.
    private static let level = 0.95

    /// Replays the measurements. A search that finds no limit of the system isn't followed by another.
    package init(_ first: SaturationSearch, times: Int, after history: [SaturationStep]) {
        var finished: [SaturationAnswer] = []
        var (search, rest, own) = (first, history[...], [SaturationStep]())
        while true {
            switch search.next(after: own) {
            case .measure(let rate):
                if let step = rest.popFirst() {
                    own.append(step)
                    continue
                }
                nextRate = rate
                if finished.isEmpty { answer = search.soFar(own) }
            case .answer(let found):
                finished.append(found)
                if finished.count < times, let rate = found.limit {
                    // Starting near the answer saves the climb. The earlier measurements don't count again.
                    (search.start, own) = (rate, [])
                    continue
                }
            }
            break
        }
        guard !finished.isEmpty else { return }
        answer = finished.sorted { $0.rate ?? 0 < $1.rate ?? 0 }[(finished.count - 1) / 2]
        rates = finished.compactMap(\.limit)
        guard rates.count == finished.count, let spread = predictionInterval(after: rates, level: Self.level) else {
            return
        }
        // Searches may agree by chance, so the interval also has room for the uncertainty of each.
        let precision = 1 + first.tolerance / 2
        bounds = spread.lower / precision...spread.upper * precision
    }
}

extension SaturationAnswer {
    /// The rate, if the system itself failed above it.
    fileprivate var limit: Double? {
        switch self {
        case .maximum(let rate, _), .atLeast(let rate, .steps): rate
        case .atLeast, .never, .unknown: nil
        }
    }
}

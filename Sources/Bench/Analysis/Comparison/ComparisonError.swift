import Measurement

/// Why two sets of results can't be compared.
public enum ComparisonError: Error, Hashable, Sendable, CustomStringConvertible {
    case unknownMetric(String, nearest: String?)
    /// The metric is a setting or a text.
    case notAFigure(String)
    case margin(Double)
    case level(Double)
    case sameFolder(String)
    case notPaired(String)
    /// The folders have no cell in common; `difference` is the first load setting that differs, if any.
    case noCommonCells(String, String, difference: String? = nil)
    /// The hosts differ too much. Each string describes one difference.
    case otherHost([String])
    /// The results don't record their host.
    case unknownHost(String)

    public var description: String {
        switch self {
        case .unknownMetric(let name, let nearest):
            "no metric '\(name)'" + (nearest.map { "; did you mean \($0)?" } ?? "")
                + " (Documentation/reference/metrics.md lists them)"
        case .notAFigure(let name): "\(name) is not a figure that can be compared; use one such as throughput or p99"
        case .margin(let margin):
            "a margin of \(margin) is out of range; it must be at least 0 % and below 100 %, for example 2%"
        case .level(let level):
            "a level of \(level) is out of range; it must be above 0 % and below 50 %, for example 1%"
        case .sameFolder(let path):
            "\(path) can't be compared with itself; name two folders, or a system twice to see the noise of this machine"
        case .notPaired(let path):
            "\(path) holds no paired comparison; name a second folder to compare it with"
        case .noCommonCells(let a, let b, let difference):
            "\(a) and \(b) have no trials of equal settings; run both with the same "
                + (difference.map { "--\($0)" } ?? "flags")
        case .otherHost(let differences):
            "the results are from hosts that differ (\(differences.joined(separator: "; "))), so times can't be compared; "
                + "run both on one host, or use --across-hosts for ratios without a verdict"
        case .unknownHost(let path):
            "\(path) doesn't say on which host it was measured, so its times can't be compared; use --across-hosts for "
                + "ratios without a verdict"
        }
    }
}

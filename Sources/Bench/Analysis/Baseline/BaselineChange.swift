import Records

/// One figure of a baseline that an update changes.
public struct BaselineChange: Sendable, Hashable {
    /// The figure that changed.
    public var key: Baseline.Key
    /// Nil if the figure is new.
    public var before: Baseline.Figure?
    /// Nil if the figure is gone.
    public var now: Baseline.Figure?

    /// The relative change, or nil if the old value is zero or either number is missing.
    public var relative: Double? {
        guard case .number(let before)? = before?.value, case .number(let now)? = now?.value, before != 0 else {
            return nil
        }
        return now / before - 1
    }

    /// The differences between two baselines, in order. Numbers count as equal if their formatted text is the same.
    public static func between(_ old: Baseline, _ new: Baseline) -> [BaselineChange] {
        Set(old.figures.keys).union(new.figures.keys).sorted().compactMap { key in
            let (before, now) = (old.figures[key], new.figures[key])
            if let before, let now, MetricText.text(of: before.value) == MetricText.text(of: now.value) { return nil }
            return BaselineChange(key: key, before: before, now: now)
        }
    }
}

import Records

/// The simulator's figures for one system and cluster size, which are identical on every machine and in every run.
package struct ExactFigures: Sendable {
    package struct Figure: Sendable, Hashable {
        package var operation: String
        package var metric: String
        /// The value, or nil if the operation was not observed or can't be traced.
        package var value: Metric.Value?
        /// The figure in the system's paper; nil if it states none.
        package var paper: Metric.Value?
        /// Whether every operation seen cost the same.
        package var isUniform: Bool

        package init(
            operation: String, metric: String, value: Metric.Value? = nil, paper: Metric.Value? = nil,
            isUniform: Bool = true
        ) {
            (self.operation, self.metric, self.value, self.paper, self.isUniform) = (
                operation, metric, value, paper, isUniform
            )
        }
    }

    /// The system with its options and number of nodes: `raft[batch=64], 3 nodes`.
    package var subject: String
    package var variant: String
    package var nodes: Int
    package var figures: [Figure]
    /// The first failing seed and its outcome, if any.
    package var remark: String?

    package init(variant: String, nodes: Int, figures: [Figure] = [], remark: String? = nil) {
        self.variant = variant
        self.nodes = nodes
        subject = "\(variant), \(nodes) \(nodes == 1 ? "node" : "nodes")"
        self.figures = figures
        self.remark = remark
    }
}

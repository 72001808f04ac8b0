import Records

/// One of coordbench's own deployments. It reports facts, where an outside one may edit the record in `review`.
package protocol ObservingDeployment: Deployment {
    /// The facts that only the deployment knows about a block that has ended.
    ///
    /// - Parameter trial: the block's figures and faults, and the checkers' answers.
    func observe(_ trial: TrialRecord) -> ServerObservation
}

extension Observations {
    /// Adds a deployment's report.
    package mutating func observe(_ deployment: any Deployment) {
        if let own = deployment as? any ObservingDeployment {
            servers = own.observe(draft)
        } else {
            observeServers(by: deployment.review)
        }
    }
}

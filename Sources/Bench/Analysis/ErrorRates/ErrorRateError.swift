package enum ErrorRateError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The folder was recorded on another machine or build.
    case otherHost(String, [String])
    /// The folder was recorded with another load.
    case otherSubject(String)
    /// The trials produced no figures from which to estimate the delays.
    case noFigures
    case noEffect
    /// Only clusters of processes can be slowed down.
    case notACluster(String)
    case nothing(String)

    package var description: String {
        switch self {
        case .otherHost(let folder, let differences):
            "\(folder) was recorded on another machine or build (\(differences.joined(separator: "; "))); "
                + "name another --output"
        case .otherSubject(let folder):
            "\(folder) was recorded with another load or other metrics; give the same flags, or name another --output"
        case .noFigures: "the trials completed no operations; try the load with 'coordbench run' first"
        case .noEffect:
            "a delay in the server doesn't change the throughput, which the load itself limits; offer more with --clients"
                + " and --in-flight, in a closed loop"
        case .notACluster(let system):
            "\(system) has no node processes to slow down; name a replicated system"
        case .nothing(let folder): "\(folder) holds no trials yet; record some with --record 10m"
        }
    }
}

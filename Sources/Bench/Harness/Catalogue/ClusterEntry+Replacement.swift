import InputFiles
import LoopbackRuntime
import ProtocolKit

extension ClusterEntry {
    /// Checks that nodes can be started as replacements of themselves.
    ///
    /// - Parameter flag: the flag that asks for it.
    /// - Throws: `ScenarioError` if the system can't replace them, or not that many.
    package func checkReplacement(
        of replaced: [Int], nodes: Int, _ options: VariantOptions, flag: String
    ) throws {
        guard !replaced.isEmpty else { return }
        func refuse(_ reason: String) -> ScenarioError { ScenarioError(reason, at: .commandLine(flag)) }
        let model = try make(options).faultModel(nodes: nodes)
        guard model.replacesNodes else {
            throw refuse("\(descriptor.name) can't replace a node: the other nodes can't bring a new one up to date")
        }
        if let node = replaced.first(where: { !(0..<nodes).contains($0) }) {
            throw refuse("there is no node \(node); the \(nodes) nodes count from 0")
        }
        guard model.tolerates(lossOf: Set(replaced)) else {
            throw refuse(
                "of \(nodes) nodes of \(descriptor.name) at most \(model.tolerated) can be replaced without losing data; restore the "
                    + "others from copies")
        }
    }
}

/// A node can't start, because its folder has lost or damaged data.
package struct LostData: Error, CustomStringConvertible {
    package var error: RuntimeError
    package var remedy: String
    package var description: String { "\(error); \(remedy)" }

    /// If a node can't start because of its folder, adds to the error what can be done about it.
    static func explained<Value>(_ system: String, _ model: FaultModel, _ body: () throws -> Value) throws -> Value {
        do {
            return try body()
        } catch let error as RuntimeError {
            switch error {
            case .corrupt, .recordsLost: break
            default: throw error
            }
            throw LostData(
                error: error,
                remedy: model.replacesNodes
                    ? "restore it from a copy, or let the other nodes bring this one up to date: start it as a replacement"
                        + " with 'serve --replace NODE' or 'node --replacement'"
                    : "\(system) \(model.tolerated > 0 ? "can't replace a node" : "keeps no other copy"): restore it from a backup, or start afresh in another data folder"
            )
        }
    }
}

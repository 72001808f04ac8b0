import ByteCoding
import FuzzTargets
import Harness
import ProtocolKit
import Simulation

/// Records real traffic of every registered system in the simulator, as inputs for its targets.
struct ProtocolSeeds: SystemRegistry {
    private static let largestMessage = 1_000
    private static let largestScript = 2_000

    private(set) var inputs: [String: Bytes] = [:]

    mutating func add<System: ClusterSystem>(_ system: System.Type) {
        let name = System.descriptor.name
        let traffic = Traffic<System.Node>(ofFirstOnly: false)
        for seed in 1...30 as ClosedRange<UInt64> {
            var options = SimulationOptions.chaos(for: system, seed: seed)
            options.operations = 60
            run(system, options, traffic)
        }
        for input in traffic.inputs { record(input, of: name) }
        for seed in 1...3 as ClosedRange<UInt64> {
            var options = SimulationOptions.chaos(for: system, seed: seed)
            options.variesBySeed = false
            options.operations = 100
            let traffic = Traffic<System.Node>(ofFirstOnly: true)
            run(system, options, traffic)
            recordScript(of: system, traffic.inputs, seed)
        }
        // A system that writes nothing starts from an empty disk.
        if !inputs.keys.contains(where: { $0.hasPrefix("recovery/\(name)/") }) {
            inputs["recovery/\(name)/empty"] = SpelledDisk.spell(Recovery(incarnation: 2, seed: 1))
        }
    }

    private func run<System: ClusterSystem>(
        _ system: System.Type, _ plain: SimulationOptions, _ traffic: Traffic<System.Node>
    ) {
        var options = plain
        options.observesInput = { node, input in traffic.take(node, input) }
        do {
            _ = try Simulation(system, options: options).run()
        } catch {
            preconditionFailure("\(System.descriptor.name) doesn't take its own options: \(error)")
        }
    }

    private mutating func record<Node: ProtocolNode>(_ input: Input<Node>, of system: String) {
        switch input {
        case .start(let recovery): record(recovery, of: system)
        case .message(let message, _):
            let kind = Mirror(reflecting: message).children.first?.label ?? "message"
            keepExtremes("message/\(system)/\(Self.words(kind))", message.encoded(), limit: Self.largestMessage)
        case .request(let request, _):
            var writer = ByteWriter(capacity: 64)
            request.encode(into: &writer)
            let words = writer.bytes().text.split(separator: "\r\n")
            let kind = words.count > 2 ? words[2].lowercased() : "request"
            keepExtremes("request/\(system)/\(kind)", writer.bytes(), limit: Self.largestMessage)
        default: break
        }
    }

    private mutating func record(_ recovery: Recovery, of system: String) {
        guard recovery.hardState != nil || !recovery.log.isEmpty || recovery.snapshot != nil else { return }
        let kind = recovery.snapshot == nil ? "log" : recovery.log.isEmpty ? "snapshot" : "snapshot-and-log"
        keepExtremes("recovery/\(system)/\(kind)", SpelledDisk.spell(recovery), limit: Self.largestScript)
        guard !recovery.log.isEmpty else { return }
        var records = ByteWriter()
        SpelledDisk.spell(recovery.hardState, recovery.log, into: &records)
        keepExtremes("disk/records/\(system)", records.bytes(), limit: Self.largestMessage)
    }

    /// The inputs of one node from its first start, as long as they fit, and the answers to its clients.
    private mutating func recordScript<System: ClusterSystem>(
        of system: System.Type, _ inputs: [Input<System.Node>], _ seed: UInt64
    ) {
        let name = System.descriptor.name
        var writer = ByteWriter()
        for input in inputs.dropFirst() {
            let end = writer.count
            ScriptedNode<System>.spell(input, into: &writer)
            guard writer.count <= Self.largestScript else {
                writer.truncate(to: end)
                break
            }
        }
        self.inputs["node/\(name)/run-\(seed)"] = writer.bytes()
        var node = ScriptedNode<System>()
        do {
            _ = try node.run(writer.readable)
        } catch {
            preconditionFailure("a script of \(name) isn't understood: \(error)")
        }
        for answer in node.answers where !answer.isEmpty {
            let kinds: [UInt8: String] = [
                0x2B: "status", 0x2D: "refusal", 0x3A: "integer", 0x24: "string", 0x2A: "list",
            ]
            keepExtremes("answer/\(name)/\(kinds[answer[0]] ?? "other")", answer, limit: Self.largestMessage)
        }
    }

    /// Keeps the shortest and the longest input of a kind.
    private mutating func keepExtremes(_ name: String, _ input: Bytes, limit: Int) {
        guard input.count <= limit else { return }
        guard let shortest = inputs[name] else { return inputs[name] = input }
        if input.count < shortest.count {
            inputs[name] = input
        } else if input.count > max(shortest.count, inputs["\(name)-long"]?.count ?? 0) {
            inputs["\(name)-long"] = input
        }
    }

    /// `appendEntries` as `append-entries`.
    private static func words(_ name: String) -> String {
        name.reduce(into: "") { $0 += $1.isUppercase ? "-\($1.lowercased())" : "\($1)" }
    }
}

/// The inputs of the nodes of a simulation. Unchecked, since a simulation runs on one thread.
private final class Traffic<Node: ProtocolNode>: @unchecked Sendable {
    private(set) var inputs: [Input<Node>] = []
    private let isOfFirstOnly: Bool

    init(ofFirstOnly isOfFirstOnly: Bool) { self.isOfFirstOnly = isOfFirstOnly }

    func take(_ node: Int, _ input: Any) {
        guard node == 0 || !isOfFirstOnly, let input = input as? Input<Node> else { return }
        // Targets recover node 0, for which another node's disk may be invalid (a participant's for a coordinator).
        if case .start = input, node != 0 { return }
        inputs.append(input)
    }
}

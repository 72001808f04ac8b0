import ProtocolKit

/// Why a placement function can't be created or changed as asked.
public enum PlacementError: Error, Equatable, Sendable, CustomStringConvertible {
    /// There must be a node to place keys on.
    case noNodes
    /// A node with this number is there already.
    case duplicateNode(PlacementNodeID)
    /// Two nodes have the same name, so they would hash to the same position.
    case duplicateName(String)
    /// No node has this number.
    case unknownNode(PlacementNodeID)
    /// A weight isn't in ``PlacementNode/weights``.
    case weightOutOfRange(node: String, weight: Int)
    /// The function can't do this at all.
    case unsupported(function: String, operation: String)
    /// The structure would outgrow its bound.
    case tooLarge(points: Int, limit: Int)
    /// A lookup table needs a prime number of slots, so that each node's permutation reaches all of them.
    case tableNotPrime(slots: Int, nextPrime: Int)
    /// There are more nodes than slots to give them.
    case tableTooSmall(slots: Int, nodes: Int)
    /// The function's fixed capacity is exhausted.
    case full(function: String, capacity: Int)
    /// More replicas were requested than there are nodes.
    case tooManyReplicas(replicas: Int, nodes: Int)
    /// No function has this name.
    case unknownFunction(name: String, known: [String])
    /// The options are invalid.
    case options(OptionError)
    /// A part of a trial's plan isn't in its range.
    case planOutOfRange(name: String, value: Int, allowed: ClosedRange<Int>)

    /// A message that explains the error and how to fix it.
    public var description: String {
        switch self {
        case .noNodes: "there must be at least one node to place keys on"
        case .duplicateNode(let id): "node \(id) is there already"
        case .duplicateName(let name): "two nodes are called '\(name)'"
        case .unknownNode(let id): "there is no node \(id)"
        case .weightOutOfRange(let node, let weight):
            "the weight of '\(node)' is \(weight); it must be a whole number in "
                + "\(PlacementNode.weights.lowerBound)...\(PlacementNode.weights.upperBound)"
        case .unsupported(let function, let operation): "\(function) can't \(operation)"
        case .tooLarge(let points, let limit):
            "\(points) points on the ring; the limit is \(limit): use fewer nodes, smaller weights or fewer virtual nodes"
        case .tableNotPrime(let slots, let nextPrime):
            "a table of \(slots) slots isn't prime; the next prime is \(nextPrime)"
        case .tableTooSmall(let slots, let nodes):
            "a table of \(slots) slots is too small for \(nodes) nodes; a hundred slots for each node give even shares"
        case .full(let function, let capacity):
            "this \(function) was made for at most \(capacity) nodes; make it with a larger option 'room'"
        case .tooManyReplicas(let replicas, let nodes):
            "\(replicas) replicas need as many nodes, and there are \(nodes)"
        case .unknownFunction(let name, let known):
            "no placement function is called '\(name)'; there are \(known.joined(separator: ", "))"
        case .options(let error): "\(error)"
        case .planOutOfRange(let name, let value, let allowed):
            "\(name) is \(value); it must be in \(allowed.lowerBound)...\(allowed.upperBound)"
        }
    }
}

extension PlacementError {
    /// Checks a setting that didn't come through an option.
    static func check(_ value: Int, in range: ClosedRange<Int>, option: String) throws(PlacementError) {
        guard !range.contains(value) else { return }
        throw .options(
            .invalidValue(option: option, value: "\(value)", valid: "\(range.lowerBound)...\(range.upperBound)"))
    }

    /// Checks that a table has a slot for each node.
    static func check(slots: Int, nodes: Int) throws(PlacementError) {
        guard nodes <= slots else { throw .tableTooSmall(slots: slots, nodes: nodes) }
    }
}

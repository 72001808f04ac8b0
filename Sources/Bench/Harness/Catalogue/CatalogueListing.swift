import ProtocolKit
import Records

/// The catalogue as `coordbench list` shows it: a table for display, a value for programs.
package struct CatalogueListing: Codable, Sendable {
    package struct System: Codable, Sendable {
        package var name: String
        package var family: String
        /// `cluster`, `threads`, `function` or `external`.
        package var subject: String
        package var summary: String
        package var source: String
        package var service: String
        /// The promise to clients with default options; nil if nothing is replicated.
        package var promise: String?
        package var kinds: [String]
        package var defaultMix: String
        package var defaultNodes: Int
        package var fewestNodes: Int
        package var mostNodes: Int
        package var options: [Option]
        /// The roles in a cluster of the default size; empty if all nodes have the same role.
        package var roles: [Role]
        /// The failures that a cluster of the default size tolerates with default options, in words.
        package var bears: [String]
        /// The assumptions of the algorithm, in words.
        package var reliesOn: [String]
        /// The specified cost of each kind of operation with default options on the default number of nodes.
        package var costs: [OperationCost]
        /// The places in the algorithm at which a fault can stop a node.
        package var crashPoints: [Point]
        package var mutations: [Fault]
        package var notes: SystemNotes
    }

    package struct Role: Codable, Sendable {
        /// `coordinator`, `acceptor` ...
        package var name: String
        package var nodes: [Int]
    }

    /// A place in an algorithm at which a fault can stop a node.
    package struct Point: Codable, Sendable {
        package var name: String
        package var meaning: String
    }

    package struct Option: Codable, Sendable {
        package var name: String
        package var values: String
        package var defaultValue: String
        package var help: String
    }

    package struct Fault: Codable, Sendable {
        package var name: String
        package var breaks: String
    }

    package var systems: [System]

    /// Lists a catalogue, optionally restricted to one family.
    package init(_ catalogue: SystemCatalogue, family: SystemDescriptor.Family? = nil) {
        systems = SystemDescriptor.Family.allCases.filter { family == nil || $0 == family }.flatMap { family in
            catalogue.entries(of: family).map(System.init)
        }
    }

    /// The listing restricted to the system of this name.
    package func only(_ name: String) -> CatalogueListing {
        var copy = self
        copy.systems = systems.filter { $0.name == name }
        return copy
    }
}

extension CatalogueListing.System {
    init(_ entry: CatalogueEntry) {
        let descriptor = entry.descriptor
        let (nodes, own) = (descriptor.defaultNodes, try? entry.cluster?.make())
        let system = try? ResolvedSystem(entry, Variant(system: descriptor.name))
        let isAnyRedis = !entry.subject.startsNodes && entry.client?.speaksRedis == true
        let faultModel = own?.faultModel(nodes: nodes)
        self.init(
            name: descriptor.name, family: descriptor.family.rawValue, subject: entry.subject.rawValue,
            summary: descriptor.summary, source: descriptor.source, service: entry.service.name,
            promise: isAnyRedis ? nil : system?.judging?.promise.name, kinds: entry.service.kinds,
            defaultMix: entry.service.defaultMix, defaultNodes: nodes, fewestNodes: descriptor.nodeRange.lowerBound,
            mostNodes: descriptor.nodeRange.upperBound,
            options: descriptor.options.map {
                CatalogueListing.Option(
                    name: $0.name, values: $0.validValues, defaultValue: $0.defaultValue, help: $0.help)
            },
            roles: Self.roles((0..<nodes).map { own?.role(of: NodeID(UInt32($0)), nodes: nodes) }),
            bears: faultModel?.tolerated(nodes: nodes) ?? [], reliesOn: faultModel?.premises ?? [],
            costs: own?.costs(nodes: nodes) ?? [],
            crashPoints: (entry.cluster?.simulated.crashPoints ?? []).map {
                CatalogueListing.Point(name: $0.name, meaning: $0.meaning)
            },
            mutations: descriptor.mutations.map { CatalogueListing.Fault(name: $0.name, breaks: $0.breaks) },
            notes: descriptor.notes)
    }

    /// The roles with their nodes, in order of first appearance.
    private static func roles(_ names: [String?]) -> [CatalogueListing.Role] {
        var roles: [CatalogueListing.Role] = []
        for (node, name) in names.enumerated() {
            guard let name else { continue }
            if let place = roles.firstIndex(where: { $0.name == name }) {
                roles[place].nodes.append(node)
            } else {
                roles.append(CatalogueListing.Role(name: name, nodes: [node]))
            }
        }
        return roles
    }
}

extension SystemCatalogue {
    /// The systems under the topics of their reports, each with its summary.
    package func topics(of family: SystemDescriptor.Family?) -> [(key: String, members: [SystemDescriptor])] {
        SystemDescriptor.Family.allCases.filter { family == nil || $0 == family }.flatMap(entries(of:))
            .orderedGroups { entry in
                let topic = entry.service.profile.topic ?? entry.descriptor.family.usualTopic(of: entry.subject)
                return entry.subject.hasConnections && entry.cluster == nil ? "\(topic), real systems" : topic
            }.map { ($0.key, $0.members.map(\.descriptor)) }
    }
}

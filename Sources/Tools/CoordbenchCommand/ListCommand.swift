import ArgumentParser
import Harness
import InputFiles
import ProtocolKit
import Reporting

/// `coordbench list`
struct ListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Shows what can be measured.",
        discussion: """
            Without a name, lists all systems by topic. With a name, prints that system's details: its source, the \
            failures it tolerates, its options, the cost of an operation according to the paper, its crash points, \
            the planted faults that test its checkers, what it leaves out, its limits and its commands.

              coordbench list
              coordbench list raft
              coordbench list faults
              coordbench list scenarios
              coordbench list gates
              coordbench list default > mine.yaml
              coordbench list --family locks --format json
            """)

    /// The argument that lists the injectable faults instead of a system.
    private static let faults = "faults"

    @Argument(
        help: """
            A system to describe in detail; 'faults', 'scenarios' or 'gates' to list those; or a built-in scenario or gate \
            to print its file.
            """)
    var system: String?

    @Option(help: "Only one family: consensus, locks, placement or commit.")
    var family: SystemDescriptor.Family?

    @Option(help: "The output format: text or json.")
    var format = ListFormat.text

    func run() throws {
        if system == Self.faults {
            let listing = FaultListing()
            return try Terminal.write(format == .json ? JSONText.of(listing) : listing.text)
        }
        if let listing = try ShippedListing(system) {
            return try Terminal.write(format == .json ? JSONText.of(listing) : listing.text)
        }
        if let system, let file = Distribution.current.scenarios[system] ?? Distribution.current.gates[system] {
            guard format == .text else { throw ValidationError("'\(system)' is printed as YAML; leave --format out.") }
            return try Terminal.write(file)
        }
        var listing = CatalogueListing(.offered, family: family)
        if let system {
            let entry = try SystemCatalogue.offered.entry(named: system)
            listing =
                entry.file == nil ? listing.only(entry.descriptor.name) : CatalogueListing(SystemCatalogue([entry]))
        }
        switch format {
        case .json: try Terminal.write(JSONText.of(listing))
        case .text where system == nil: try Terminal.write(topics)
        case .text:
            let style = Terminal.style
            try Terminal.write(
                listing.details(width: style.isWrapped ? style.width : .max) { style.paragraph($0, after: $1) })
        }
    }

    /// All systems under their topics.
    private var topics: String {
        let sections = SystemCatalogue.offered.topics(of: family).map { topic, systems in
            let files = systems.map { ShippedListing.File(name: $0.name, description: $0.summary) }
            return ([topic] + ShippedListing.lines(of: files, indent: "  ")).joined(separator: "\n")
        }
        return (sections + ["'coordbench list NAME' has a system's promise, options, costs and limits."]).joined(
            separator: "\n\n")
    }
}

/// Text for people or JSON for programs.
enum ListFormat: String, ExpressibleByArgument, CaseIterable {
    case text, json
}

extension SystemDescriptor.Family: ExpressibleByArgument {}

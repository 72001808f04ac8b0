import ArgumentParser
import Harness
import ProtocolKit

/// `coordbench list`
struct ListCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "list",
        abstract: "Shows what can be measured.",
        discussion: """
            Without a name, prints a table of all systems. With a name, prints that system's details: its source, the \
            failures it tolerates, its options, the cost of an operation according to the paper, its crash points, and \
            the planted faults that test its checkers.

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
            return try Terminal.write(format == .json ? JSONText.of(listing) : listing.text(width: Terminal.width))
        }
        if let system, let file = Distribution.current.scenarios[system] ?? Distribution.current.gates[system] {
            guard format == .text else { throw ValidationError("'\(system)' is printed as YAML; leave --format out.") }
            return try Terminal.write(file)
        }
        var listing = CatalogueListing(.offered, family: family)
        if let system {
            listing = listing.only(try SystemCatalogue.offered.entry(named: system).descriptor.name)
        }
        switch format {
        case .json: try Terminal.write(JSONText.of(listing))
        case .text: try Terminal.write(system == nil ? listing.text : listing.details)
        }
    }
}

/// Text for people or JSON for programs.
enum ListFormat: String, ExpressibleByArgument, CaseIterable {
    case text, json
}

extension SystemDescriptor.Family: ExpressibleByArgument {}

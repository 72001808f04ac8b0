import Foundation
import Harness
import Systems
import Testing
import Tier

@Suite("The harness and the reports know no system by name", .takingTurns)
struct GenericCodeTests {
    /// The code that exists for certain systems or services, and the reader of YCSB's files.
    private static let specific = [
        "Records/Record/ReleasedServices.swift", "RESPServers/", "Deployments/Addresses/ServerURL+Redis.swift",
        "Harness/Plan/MatrixExpansion+Connect.swift", "Harness/InProcess/",
        "Harness/Scenario/WorkloadFile.swift", "Reporting/Answers/Topic+",
    ]
    /// Words that mean something else in these files, such as a release build.
    private static let homonyms = [
        "BaselineFile.swift": "release", "BuildWorkshop.swift": "release", "RunDocument.swift": "release",
        "ExactJudge.swift": "audit", "ThresholdParsing.swift": "audit", "Figure+Load.swift": "lookup",
        "Figure+Routing.swift": "affinity long", "Figure+Faults.swift": "long",
    ]

    @Test("no string in Bench is the name of a system or of an operation")
    func names() throws {
        let names = Set(SystemCatalogue.all.entries.flatMap { [$0.descriptor.name] + $0.service.kinds })
        let bench = Command.package.appendingPathComponent("Sources/Bench")
        let paths = try FileManager.default.subpathsOfDirectory(atPath: bench.path).filter { $0.hasSuffix(".swift") }
        var inSpecificCode: Set<String> = []
        for path in paths {
            let file = bench.appendingPathComponent(path)
            let pieces = try String(contentsOf: file, encoding: .utf8).components(separatedBy: "\"")
            let found = names.intersection(pieces).subtracting(
                Self.homonyms[file.lastPathComponent]?.components(separatedBy: " ") ?? [])
            if Self.specific.contains(where: path.hasPrefix) {
                inSpecificCode.formUnion(found)
            } else {
                #expect(found == [], "\(path) names these; let the service's profile or the system say it")
            }
        }
        #expect(inSpecificCode.isSuperset(of: ["redis", "put"]), "the search finds nothing")
    }
}

import Foundation
import Testing
import Tier

@Suite("The package's manifest", .takingTurns)
struct ManifestTests {
    private struct Manifest: Decodable {
        struct Target: Decodable {
            struct Dependency: Decodable {
                /// Set if the dependency is written in the target's list.
                var byName: [String?]?
                /// Set if the manifest added it as an indirect dependency.
                var target: [String?]?
            }
            var name: String
            var type: String
            var path: String?
            var dependencies: [Dependency]

            var layer: Int? {
                let layers = [
                    "Base", "Contract", "Services", "Systems", "Runtimes", "Bench", "Drivers", "Catalogue", "Tools",
                ]
                return layers.firstIndex { path?.split(separator: "/").dropFirst().first == $0[...] }
            }

            var rebuiltAfter: Set<String> { Set(dependencies.compactMap { ($0.byName ?? $0.target)?.first ?? nil }) }
        }
        var targets: [Target]
    }

    private func targets() async throws -> [Manifest.Target] {
        // The build folder is locked while the tests run.
        let dump = try await TemporaryFolder.with { scratch in
            try await Command.run([], shell: "exec swift package --scratch-path '\(scratch.path)' dump-package")
        }
        return try JSONDecoder().decode(Manifest.self, from: Data(dump.output.utf8)).targets
    }

    @Test("a change to the harness, or to an algorithm that the drivers don't run, rebuilds no driver")
    func drivers() async throws {
        let targets = try await targets()
        let algorithms = targets.filter { $0.path?.hasPrefix("Sources/Systems/") == true }.map(\.name)
        let drivers = try #require(targets.first { $0.name == "RealSystems" })
        #expect(drivers.rebuiltAfter.intersection(algorithms + ["Harness"]) == ["Redlock"])
    }

    /// The build catches only some of these errors, depending on the build order.
    @Test("every target declares the targets that it imports, and no others, and is rebuilt after all below it", .slow)
    func imports() async throws {
        let targets = try await targets()
        let names = Set(targets.map(\.name))
        for target in targets where target.type != "system" && target.type != "plugin" {
            let folder = Command.package.appendingPathComponent(try #require(target.path))
            let imported = try Self.imports(in: folder).intersection(names)
            let declared = Set(target.dependencies.compactMap { $0.byName?.first ?? nil }).intersection(names)
            if imported.isEmpty { continue }  // C
            #expect(imported.subtracting(declared) == [], "\(target.name) imports these and doesn't declare them")
            #expect(declared.subtracting(imported) == [], "\(target.name) declares these and doesn't import them")
            for lower in targets where target.type != "test" && declared.contains(lower.name) {
                #expect(
                    lower.rebuiltAfter.isSubset(of: target.rebuiltAfter), "list \(lower.name) before \(target.name)")
                #expect(try #require(lower.layer) <= #require(target.layer), "\(target.name) imports upwards")
            }
        }
    }

    private static func imports(in folder: URL) throws -> Set<String> {
        let files = FileManager.default.enumerator(at: folder, includingPropertiesForKeys: nil)
        var modules: Set<String> = []
        while let file = files?.nextObject() as? URL {
            guard file.pathExtension == "swift" else { continue }
            for line in try String(contentsOf: file, encoding: .utf8).split(separator: "\n") {
                let words = line.split(separator: " ")
                guard let place = words.firstIndex(of: "import"), words[..<place].allSatisfy({ $0.first == "@" }),
                    let module = words[(place + 1)...].first
                else { continue }
                modules.insert(String(module))
            }
        }
        return modules
    }
}

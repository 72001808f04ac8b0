import Foundation

extension Command {
    /// Runs a shell script in a new folder with these files. `coordbench` is the program under test.
    static func script(_ script: String, files: [String: String] = [:]) async throws -> Result {
        try await TemporaryFolder.with { folder in
            for (name, text) in files { try Data(text.utf8).write(to: folder.appendingPathComponent(name)) }
            return try await run(
                [], in: folder, environment: ["COORDBENCH_QUICK": "1"],
                shell: "coordbench() { \"$0\" \"$@\"; }\n" + script)
        }
    }

    /// The Python that has the libraries which `Tests/run` installs as witnesses.
    static var python: String { package.appendingPathComponent(".build/witnesses/bin/python3").path }
}

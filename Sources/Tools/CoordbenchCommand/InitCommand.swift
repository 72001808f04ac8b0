import ArgumentParser
import Glibc
import Harness
import InputFiles
import Records
import UserText

/// `coordbench init`
struct InitCommand: ParsableCommand {
    enum Kind: String, ExpressibleByArgument, CaseIterable {
        case http, adapter, maelstrom
    }

    enum Service: String, ExpressibleByArgument, CaseIterable {
        case github, gitlab

        var source: String { self == .github ? "ci/github.yml" : "ci/gitlab-ci.yml" }
        var path: String { self == .github ? ".github/workflows/gate.yml" : ".gitlab-ci.yml" }
    }

    static let configuration = CommandConfiguration(
        commandName: "init",
        abstract: "Writes a system file, a small server and a gate to begin with.",
        discussion: """
            A system file says how a node of your system starts, and how a client talks to it. The files work as they \
            are, and need Python 3. No file is replaced.

              coordbench init http        your system has an HTTP API
              coordbench init adapter     it has a client library, in any language
              coordbench init maelstrom   its nodes speak Maelstrom's protocol

            Documentation/reference/system-file.md describes the file.
            """)

    @Argument(help: "How a client talks to the system.")
    var kind: Kind

    @Argument(help: "The folder for the files.", completion: .directory)
    var folder = "."

    @Option(help: "Also write a workflow that runs the gate. The folder must be the top of the repository.")
    var ci: Service?

    func run() throws {
        let place = folder == "." ? "" : folder.hasSuffix("/") ? folder : folder + "/"
        var files = Distribution.current.starters.filter { $0.key.hasPrefix("\(kind)/") }
            .map { (path: place + $0.key.dropFirst(kind.rawValue.count + 1), text: $0.value) }.sorted {
                $0.path < $1.path
            }
        guard !files.isEmpty else { throw CatalogueError.cannotRun("init") }
        if let ci, let text = Distribution.current.starters[ci.source] { files.append((place + ci.path, text)) }
        if let ci, AtomicFile.exists(place + ci.path) {
            throw ScenarioError(
                "\(place + ci.path) exists; leave --ci out, and copy the job from Documentation/examples/\(ci.source)",
                at: .commandLine("--ci"))
        }
        if let taken = files.first(where: { AtomicFile.exists($0.path) }) {
            throw ScenarioError(
                "\(taken.path) exists; name a new folder, as in 'coordbench init \(kind) example'",
                at: .commandLine("init"))
        }
        try AtomicFile.makeFolder(ci == .github ? place + ".github/workflows" : folder)
        for (path, text) in files {
            try AtomicFile.write(text, to: path)
            if text.hasPrefix("#!") { chmod(path, 0o755) }
        }
        let (system, gate) = (ShellText.text(of: [place + "mine.yaml"]), ShellText.text(of: [place + "gate.yaml"]))
        let faults = kind == .adapter ? "'1s kill 0' --fault '2s restart 0'" : "'1s partition 2|rest'"
        try Terminal.write(
            """
            Wrote \(files.map(\.path).listed()). Try:

              coordbench run \(system)
              coordbench run \(system) --fault \(faults)
              coordbench torture \(system)
              coordbench gate \(gate)

            Then put the commands of your own system into \(system), and commit it. To check a change:

              coordbench gate \(gate) --base git:main
            """)
    }
}

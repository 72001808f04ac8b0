import ArgumentParser
import Harness
import InputFiles
import LoadGeneration
import Records
import Reporting
import UserText

/// `coordbench explain`
struct ExplainCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "explain",
        abstract: "Shows in a short simulation why an algorithm is needed.",
        discussion: """
            Without a topic, lists the lessons. A lesson is a scenario that runs in virtual time, so its result is the \
            same on every machine. Its text is printed only if the run bears it out. A broken promise is the point of \
            some lessons, so the exit code is 0.

              coordbench explain
              coordbench explain lost-write
              coordbench explain blocking --scenario > mine.yaml
            """)

    @Argument(help: "The lesson.")
    var topic: String?

    @Flag(help: "Print the lesson's scenario, which 'coordbench run' takes.")
    var scenario = false

    @Option(
        name: [.short, .long],
        help: ArgumentHelp(
            "The folder for records and reports. By default a new one in results/runs.", valueName: "folder"),
        completion: .directory)
    var output: String?

    func run() throws {
        let lessons = Distribution.current.lessons
        guard let topic else {
            let files = try lessons.sorted(by: <).map { name, text in
                ShippedListing.File(name: name, description: try ScenarioFile.parse(text, path: name).summary)
            }
            return try Terminal.write(ShippedListing.text(of: files, hint: "'coordbench explain NAME' runs one."))
        }
        guard let text = lessons[topic] else {
            let names = lessons.keys.sorted()
            throw ScenarioError(
                "no lesson '\(topic)'\(NearestName.question(for: topic, among: names)) There are: \(names.joined(separator: ", "))",
                at: .commandLine("topic"))
        }
        guard !scenario else { return try Terminal.write(text) }
        try teach(try ScenarioFile.parse(text, path: topic))
    }

    private func teach(_ scenario: Scenario) throws {
        let place = try RunPlace.make(.run, title: scenario.name, output: output)
        defer { Terminal.leave(place) }
        let interruption = Interruption()
        let watch = SignalWatch(interruption, says: "\nstopping")
        var run = BenchmarkRun(
            plan: try Plan([scenario], catalogue: .offered), catalogue: .offered, folder: place.path,
            commandLine: Terminal.commandLine(), executable: Terminal.executable)
        (run.place, run.hasAudits) = (place, false)
        let outcome = try run.run(
            interruption: interruption,
            progress: LiveRun(Terminal.showsProgress ? [TerminalLine(tellsViolations: false)] : []))
        withExtendedLifetime(watch) {}
        if let failure = outcome.failure { throw failure.error }
        if outcome.isInterrupted { throw EndedWith(status: .interrupted) }

        let lesson = try Report.lesson(
            outcome.results, text: scenario.lesson?.text ?? "", shows: scenario.lesson?.shows ?? [])
        let next = scenario.lesson?.next
        try Terminal.write(lesson.text(next: next, in: Terminal.style), isStyled: true)
        Terminal.note("report: \(try lesson.write(to: place.path))")
    }
}

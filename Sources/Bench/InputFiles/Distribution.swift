import Records
import Synchronization

/// The files and facts that a build carries besides its code, so that it needs no checkout.
package struct Distribution: Sendable {
    /// The commit that was built; nil in another package's program.
    package var revision: String?
    /// The texts of the files in `Benchmarks/Scenarios` and `Benchmarks/Gates`, by name.
    package var scenarios: [String: String]
    package var gates: [String: String]
    /// The scenarios in `Benchmarks/Lessons`, which `explain` runs.
    package var lessons: [String: String]
    /// The files that `init` writes, by paths such as `http/server.py`.
    package var starters: [String: String]
    /// The text of the baseline that these gates refer to.
    package var baseline: String?

    package init(
        revision: String? = nil, scenarios: [String: String] = [:], gates: [String: String] = [:],
        lessons: [String: String] = [:], starters: [String: String] = [:], baseline: String? = nil
    ) {
        self.revision = revision
        self.scenarios = scenarios
        self.gates = gates
        self.lessons = lessons
        self.starters = starters
        self.baseline = baseline
    }

    private static let stored = Mutex(Distribution())

    /// That of this program, which sets it once when it starts.
    package static var current: Distribution {
        get { stored.withLock { $0 } }
        set { stored.withLock { $0 = newValue } }
    }

    /// Suggests the command for the shipped file that a word resembles; nil if there is none.
    package func question(for word: String) -> String? {
        let commands = scenarios.mapValues { _ in "run" }.merging(gates.mapValues { _ in "gate" }) { first, _ in first }
        let stem = word.hasSuffix(".yaml") ? String(word.dropLast(5)) : word
        let name = commands[stem] == nil ? NearestName.candidates(for: stem, among: commands.keys.sorted()).first : stem
        return name.map { "; did you mean 'coordbench \(commands[$0] ?? "") \($0)', which is built in?" }
    }

    /// The output of `--version`.
    package var version: String { ProgramVersion.current + (revision.map { " (revision \($0))" } ?? "") }
}

import Glibc
import Testing

extension Trait where Self == ConditionTrait {
    /// Skips a test unless these programs are installed. Under `Tests/run`, which installs them, it never skips.
    package static func needs(_ programs: String...) -> Self {
        let missing = Tier.isSetUp ? [] : programs.filter { !Tier.isInstalled($0) }
        return .enabled(if: missing.isEmpty, "it needs \(missing.joined(separator: ", ")); Tests/run installs that")
    }

    /// Long tests share one place in CI, and take it in turn from commit to commit. `--all` runs them all.
    package static func turn(_ turn: UInt, of turns: UInt) -> Self {
        .enabled(if: Tier.isAll || Tier.hasTurn(turn, of: turns))
    }

    /// Leaves a test out of a plain `swift test`, unless a filter has chosen it.
    package static var slow: Self {
        let isChosen = CommandLine.arguments.contains { $0.hasPrefix("--filter") }
        return .enabled(if: Tier.isSetUp || isChosen, "it is slow; run it with --filter, or with Tests/run")
    }
}

extension Tier {
    /// Whether a program is in `PATH`, or at a path that begins with a slash. Two servers have Debian's places.
    package static func isInstalled(_ program: String) -> Bool {
        switch program {
        case "zookeeper": return isInstalled("java") && access("/usr/share/java/zookeeper.jar", R_OK) == 0
        case "postgresql":
            let hasServer =
                isInstalled("postgres") || (10...30).contains { isInstalled("/usr/lib/postgresql/\($0)/bin/postgres") }
            return isInstalled("psql") && hasServer
        default:
            let folders = program.hasPrefix("/") ? [""] : (variable("PATH") ?? "").split(separator: ":")
            return folders.contains { access("\($0)/\(program)", X_OK) == 0 }
        }
    }
}

import Records

/// The command that runs a trial again.
public enum ReproduceCommand {
    /// The command of one trial: its subject and load in full, the rest if it is not the default, the seed always.
    public static func text(of plan: PlannedTrial) -> String {
        ShellText.text(of: ["coordbench", "run", plan.variant] + TrialSetting.commandWords(for: plan))
    }
}

/// Shell quoting.
enum ShellText {
    static func text(of commandLine: [String]) -> String { commandLine.map(quoted).joined(separator: " ") }

    /// Quotes a word if necessary.
    static func quoted(_ word: String) -> String {
        let plain = word.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || "-_./:=,+@%".contains($0)) }
        if plain, !word.isEmpty { return word }
        return "'" + word.split(separator: "'", omittingEmptySubsequences: false).joined(separator: "'\\''") + "'"
    }
}

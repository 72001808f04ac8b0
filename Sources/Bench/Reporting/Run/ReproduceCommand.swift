import Records
import UserText

/// The command that runs a trial again.
public enum ReproduceCommand {
    /// The command of one trial: its subject and load in full, the rest if it is not the default, the seed always.
    public static func text(of plan: PlannedTrial) -> String {
        ShellText.text(of: ["coordbench", "run", plan.variant] + TrialSetting.commandWords(for: plan))
    }
}

import FuzzTargets
import Glibc

// Runs libFuzzer on one target:
//     Fuzz --target=message/raft -max_total_time=60 FOLDER...
// Without a target it lists all targets. libFuzzer forwards its arguments to its child processes, and ignores those
// that begin with two dashes.
let option = "--target="
guard let name = CommandLine.arguments.first(where: { $0.hasPrefix(option) })?.dropFirst(option.count) else {
    for target in FuzzTarget.all { print(target.name) }
    exit(0)
}
guard let target = FuzzTarget.all.first(where: { $0.name == name }) else {
    Fuzzing.complain("error: there is no target '\(name)'")
    exit(64)
}
exit(Fuzzing.run(target))

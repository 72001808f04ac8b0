import Deployments
import Glibc
import LoopbackRuntime
import Measurement
import ProtocolKit
import Records
import UserText

extension ManagedCluster {
    /// The text is stored in reports. So it lacks a user's command, which may hold a password in any form.
    func describe(_ member: Int, _ trouble: String) -> String {
        let lines = ProcessGroup.lastLines(of: output(of: member), command: layout.program)
        // A program that refuses a flag names it first, and then prints its usage.
        let start = ((try? AtomicFile.read(output(of: member))) ?? []).prefix(4_096).prefix { $0 != 0x0A }
        let hidden = Credentials.hidden(in: String(decoding: start, as: UTF8.self), printedBy: layout.program)
        let first = Printable.line(String(hidden.prefix(200)))
        let full = FullDisk.words(about: folder, onRank: isOnRank).map { "\n  \($0)" } ?? ""
        return "\(name) node \(member) \(trouble)\(full)\(advice(on: trouble, of: member, lines))\n  "
            + (isUsersOwn ? "" : "its program: \(Printable.line(layout.program))\n  ")
            + (first.isEmpty || lines.contains(first) ? "" : "its first output: \(first)\n  ")
            + (lines.isEmpty ? "it printed nothing" : "its last output:\n\(lines)")
    }

    /// Names the usual mistakes in a user's own command.
    private func advice(on trouble: String, of member: Int, _ output: String) -> String {
        guard isUsersOwn else { return "" }
        if filter != nil, output.lowercased().contains("interrupted system call") {
            return "\n  coordbench holds some calls in this trial, so a signal without SA_RESTART can interrupt them"
        }
        if hosts != nil, trouble.contains("didn't listen") || trouble.contains("Connection refused") {
            return
                "\n  a node must bind $HOST or 0.0.0.0 at port \(layout.ports[member][0]); the key 'port' sets that number"
        }
        if hosts != nil, trouble.contains("the connection ended") {
            return "\n  clients come from another host, so a node must take more than loopback's connections"
        }
        if power?.hasDeniedRing == true { return "\n  " + PowerSupply.ringNote }
        if trouble.hasSuffix("with exit code 0") { return "\n  a node must stay in the foreground" }
        let isTaken = links is PeerRelay && output.lowercased().contains("in use")
        return isTaken
            ? "\n  a node must bind $HOST alone, since the relay has its ports on \(Layout.relayHost), or the file needs 'network: hosts'"
            : ""
    }
}

import ArgumentParser
import Glibc
import Harness
import InputFiles
import LoopbackRuntime
import Records
import UserText

/// The flag that makes nodes ask peers and clients for a secret.
struct SecretFlag: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A file with a word of 16 to 256 characters that peers and clients must know; - reads a line of standard "
                + "input. Clients send it with AUTH.", valueName: "file"), completion: .file())
    var secretFile: String?

    func secret() throws -> ClusterSecret? {
        guard let secretFile else { return nil }
        var lines: [String] = []
        if secretFile == "-" {
            lines = [Self.firstLine()]
        } else {
            try TextFile(secretFile, limit: .settings).forEachLine { line, _ in
                lines.append(String(decoding: line, as: UTF8.self))
            }
        }
        let words = lines.map(\.trimmed).filter { !$0.isEmpty }
        guard words.count == 1, let secret = ClusterSecret(words[0]) else {
            throw ScenarioError(
                "a secret is one word of 16 to 256 printable ASCII characters; 'openssl rand -hex 16' makes one",
                at: .commandLine("--secret-file"))
        }
        return secret
    }

    /// Reads byte by byte, since a node's commands follow on the same input.
    private static func firstLine() -> String {
        var (line, byte) = ([UInt8](), UInt8(0))
        while line.count < 4_096, read(STDIN_FILENO, &byte, 1) == 1, byte != 0x0A { line.append(byte) }
        return String(decoding: line, as: UTF8.self)
    }

    /// Warns if nodes without a secret listen on other hosts than loopback.
    func warnIfOpen(at hosts: [String]) {
        let open = hosts.first { !$0.hasPrefix("127.") && $0 != "localhost" && !["::1", "[::1]"].contains($0) }
        guard secretFile == nil, let open else { return }
        Terminal.note("warning: anyone who reaches \(open) may read and write; --secret-file keeps strangers out")
    }
}

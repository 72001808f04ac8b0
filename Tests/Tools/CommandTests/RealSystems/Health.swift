import Foundation
import Testing

/// One run of `doctor --connect`.
struct Health: Decodable {
    struct Finding: Decodable {
        let subject, level, found: String
        let advice: String?
    }

    struct Member: Decodable {
        let name, role: String
    }

    let level: String
    let findings, furtherFindings: [Finding]
    let members: [Member]

    static func of(_ flags: String) async throws -> Health {
        let result = try await Command.run(Command.arguments(of: "coordbench doctor --format json --connect \(flags)"))
        let health = try #require(try? JSONDecoder().decode(Health.self, from: Data(result.output.utf8)), "\(result)")
        #expect(result.status == ["ok": 0, "warning": 1, "failure": 2, "unknown": 3][health.level], "\(result)")
        for finding in health.findings where ["warning", "failure"].contains(finding.level) {
            #expect(finding.advice != nil, "\(finding)")
        }
        #expect(!(result.output + result.errors).contains("sesame"))
        return health
    }

    @discardableResult
    func expect(_ subject: String, _ level: String, _ words: String, sourceLocation: SourceLocation = #_sourceLocation)
        -> Health
    {
        let isFound = (findings + furtherFindings).contains {
            $0.subject == subject && $0.level == level && (words.isEmpty || $0.found.contains(words))
        }
        #expect(isFound, "no \(level) on \(subject) with '\(words)': \(findings)", sourceLocation: sourceLocation)
        return self
    }
}

extension OwnServers {
    /// Starts a proxy that delays a server's answers beyond every product's limit, and returns its port.
    func slowLink(to server: UInt16) async throws -> UInt16 {
        let port = try port()
        let script = Command.package.appendingPathComponent("Tests/Tools/CommandTests/RealSystems/slow_link.py")
        try await start(
            "exec python3 '\(script.path)' \(port) \(server) 0.25 >ready-\(port)", until: "test -s ready-\(port)")
        return port
    }

    /// Keeps a private cluster up under a steady trickle of writes, with one fault in force.
    ///
    /// - Returns: each member's client port and process. The file `pid-PORT` has the process too.
    func cluster(_ system: String, fault: String) async throws -> [(port: UInt16, process: pid_t)] {
        try await start(
            "exec '\(Command.executable.path)' run '\(system)' --fault '0s \(fault)' --rate 20 --mix put --key-count 4 "
                + "--timeout 500ms --warm-up 0s --duration 20m --no-judge --allow-debug --live json -o cluster 2>events",
            until: "grep -q '\"fault\"' events")
        return try (0..<3).map { member in
            let process = try #require(Self.servers(in: folder.path, member: member).first)
            let texts = ["cmdline", "cwd/zoo.cfg", "cwd/consul.hcl"].compactMap {
                try? String(contentsOfFile: "/proc/\(process)/\($0)", encoding: .utf8)
            }
            let match = texts.joined().firstMatch(of: /(?:listen-client-urls=http:..[0-9.]+:|clientPort=|http = )(\d+)/)
            let port = try #require(match.flatMap { UInt16($0.1) })
            try "\(process)".write(to: folder.appendingPathComponent("pid-\(port)"), atomically: true, encoding: .utf8)
            return (port, process)
        }
    }

    private static func servers(in folder: String, member: Int) throws -> [pid_t] {
        try FileManager.default.contentsOfDirectory(atPath: "/proc").compactMap { pid_t($0) }.filter { process in
            let link = { (name: String) in
                (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/\(process)/\(name)")) ?? ""
            }
            return link("cwd").hasPrefix(folder) && link("cwd").hasSuffix("/\(member)")
                && ["/etcd", "/java", "/consul"].contains(where: link("exe").hasSuffix)
        }
    }

    /// Starts a Redis server, and returns its port.
    func redis(_ flags: String = "") async throws -> UInt16 {
        let port = try port()
        try await start(
            "exec redis-server --port \(port) --bind 127.0.0.1 --save '' --dbfilename \(port).rdb --repl-diskless-sync-delay 0 \(flags)",
            until: "redis-cli -p \(port) ping")
        return port
    }
}

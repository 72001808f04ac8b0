import Foundation
import Records
import Testing

/// A system file around `store.py`.
struct OwnSystem: CustomTestStringConvertible {
    enum Client: String, CaseIterable { case http, adapter, maelstrom }

    static let script = Command.package.appendingPathComponent("Tests/Tools/CommandTests/OwnSystems/store.py").path
    static let requests = [
        "key-value": """
        get: {path: /read/$KEY}, put: {path: /write/$KEY, body: $VALUE}, delete: {path: /delete/$KEY, missing: 404},
          cas: {path: /cas/$KEY, json: {from: $EXPECTED, to: $VALUE}, mismatch: [404, 409]}
        """,
        "lock": """
        acquire: {path: '/acquire/$LOCK?owner=$OWNER&lease_ms=$LEASE_MS', busy: 409, token: token},
          release: {path: /release/$LOCK, json: {owner: $OWNER}, not-held: 409}
        """,
        "transactions": "txn: {path: /txn/all, json: {txn: $TXN}, value: txn}",
        "txn-rw-register": "txn: {path: /txn/all, json: {txn: $TXN}, value: txn}",
    ]

    /// The locks of `one_log.py`, without its nodes.
    static let oneLogLocks = """
        service: lock
        promise: fenced
        client:
          http:
            acquire: {method: PUT, path: /locks/$LOCK, body: $OWNER $LEASE_MS, busy: 409}
            release: {method: PUT, path: /locks/$LOCK, body: $OWNER 0, not-held: 409}
        """

    var client = Client.http
    var service = "key-value"
    var lie = "none"
    var every = 1

    var testDescription: String { "\(client), \(service), \(lie) 1 in \(every)" }

    var text: String {
        let promise = ["key-value": "linearizable", "lock": "fenced"][service] ?? "strict-serializable"
        let head = "service: \(service)\npromise: \(promise)\nnodes: 1\noptions: {lie: \(lie), every: \(every)}\n"
        let (program, server) = ("python3 '\(Self.script)'", "start: python3 '\(Self.script)' http\n")
        switch client {
        case .http: return head + server + "client: {http: {not-done: 429, \(Self.requests[service] ?? "")}}\n"
        case .maelstrom: return head + "network: maelstrom\nstart: \(program)\n"
        case .adapter:
            return head + server + "client:\n  adapter: \(program)\n"
                + (service == "key-value" ? "  operations: [cas, delete]\n" : "")
        }
    }

    /// Runs a file as `mine.yaml`, and expects that none of its processes is left.
    static func run(_ text: String, _ flags: String, environment: [String: String] = [:]) async throws -> RealRun {
        try await TemporaryFolder.with { folder in
            try text.write(to: folder.appendingPathComponent("mine.yaml"), atomically: true, encoding: .utf8)
            let mark = UUID().uuidString
            let run = try await RealRun(
                "mine.yaml \(flags)", in: folder, environment: environment.merging(["MARK": mark]) { $1 })
            // A killed process needs a moment to end.
            let search =
                "for _ in $(seq 100); do grep -lsF MARK=\(mark) /proc/[0-9]*/environ >/dev/null || exit 0; sleep 0.1; done; exit 1"
            #expect(try await Command.run([], shell: search).status == 0, "a process is left")
            return run
        }
    }

    func run(_ flags: String) async throws -> RealRun { try await Self.run(text, flags) }

    /// The command of one of the scripts beside this file.
    static func python(_ name: String) -> String { "python3 -B '\(script.replacing("store.py", with: name))'" }

    /// The file of a store with the front of `small_http.py`.
    static func smallStore(_ script: String, way: String, nodes: Int) -> String {
        """
        service: key-value
        promise: linearizable
        options: {way: \(way)}
        nodes: \(nodes)
        start: \(python(script))
        client: {http: {get: {path: /$KEY}, put: {path: /$KEY, body: $VALUE}}}

        """
    }

    /// Such a store with a cas that can't create a key.
    static func withCas(_ store: String) -> String {
        store.replacing(
            "put: {", with: "cas: {method: PUT, path: /cas/$KEY, body: $EXPECTED $VALUE, mismatch: 409}, put: {")
    }
}

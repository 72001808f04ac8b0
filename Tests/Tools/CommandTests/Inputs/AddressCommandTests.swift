import Testing
import Tier

@Suite("Addresses and secrets in commands", .slow, .takingTurns)
struct AddressCommandTests {
    /// Runs its arguments beside a server of Consul's API, which wants the token `S3CRET-token` and repeats it in errors.
    /// `PORT` stands for the server's port. If `server.pem` exists, the server speaks TLS.
    private static let consul = """
        import http.server, itertools, os, ssl, subprocess, sys, threading
        data, count = {}, itertools.count()
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
            def answer(self):
                body, key = self.rfile.read(int(self.headers.get("Content-Length", 0))), self.path.split("?")[0]
                token = self.headers.get("X-Consul-Token", "")
                if key.endswith("/leader"): return 200, b'"127.0.0.1:1"'
                is_load = "probe" not in key and self.command != "DELETE"
                if token != "S3CRET-token" or is_load and next(count) % 20 == 19: return 403, f"no {token} here".encode()
                if self.command == "GET": return (200, data[key]) if key in data else (404, b"")
                data[key] = body
                return 200, b"true"
            def do_GET(self):
                status, body = (403, b"") if self.path.endswith("/self") else self.answer()
                self.wfile.write(b"HTTP/1.1 %d X\\r\\nContent-Length: %d\\r\\n\\r\\n%s" % (status, len(body), body))
            do_PUT = do_DELETE = do_GET
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.handle_error = lambda *_: None
        if os.path.exists("server.pem"):
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain("server.pem", "server.key")
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        sys.exit(subprocess.call([word.replace("PORT", str(server.server_port)) for word in sys.argv[1:]]))
        """

    private static let certificate = """
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout server.key -out server.pem \
        -subj /CN=x -addext subjectAltName=IP:127.0.0.1 2>/dev/null; mkdir all; cp server.pem all; export HOME=$PWD;
        """

    /// Returns all that a run has printed and written.
    private func runConsul(_ variables: String, _ address: String) async throws -> String {
        try await Command.script(
            """
            unset COORDBENCH_QUICK; \(variables) python3 consul.py "$0" run consul --connect '\(address)' --clients 1 \
            --key-count 2 --mix get=1,put=1 --requests 60 --duration 5m --warm-up 0s --timeout 1m --allow-debug -o r 2>&1
            find r -type f -exec cat {} +
            """, files: ["consul.py": Self.consul, "token": "S3CRET-token\n"]
        ).output
    }

    @Test(
        "Consul's token and TLS follow its variables, and a token that it repeats is masked everywhere",
        arguments: [
            ("CONSUL_HTTP_TOKEN=S3CRET-token CONSUL_HTTP_SSL=false CONSUL_CACERT=none", "127.0.0.1:PORT"),
            (
                "\(certificate) CONSUL_HTTP_TOKEN=other CONSUL_HTTP_TOKEN_FILE=token CONSUL_CAPATH='~/all'",
                "127.0.0.1:PORT"
            ),
            ("\(certificate) CONSUL_HTTP_SSL=true CONSUL_HTTP_SSL_VERIFY=false", "127.0.0.1:PORT?token=S3CRET-token"),
        ])
    func consulVariables(_ variables: String, _ address: String) async throws {
        let shown = try await runConsul(variables, address)
        #expect(shown.contains("report: ") && shown.contains("no *** here"), "\(shown.prefix(2_000))")
        #expect(!shown.contains("S3CRET"))
    }

    @Test("an error keeps all its words but the secret")
    func refusedToken() async throws {
        let shown = try await runConsul("CONSUL_HTTP_TOKEN=S3CRET-wrong", "consul://127.0.0.1:PORT")
        #expect(shown.contains("Error: consul://127.0.0.1:") && shown.contains("no *** here"), "\(shown)")
    }

    @Test(
        "the system of a flag or of a file decides how an address is read",
        arguments: [
            ("coordbench run postgresql --connect ann@127.0.0.1:1", 0, "postgresql://ann:@127.0.0.1:1"),
            ("coordbench run open.yaml --connect ann:S3CRET@127.0.0.1:1/shop", 0, "postgresql://ann:@127.0.0.1:1/shop"),
            ("coordbench run list.yaml --format json", 0, "zookeeper://127.0.0.1:2/kafka"),
            ("coordbench run secret.yaml", 64, "set PGPASSWORD"),
            ("coordbench compare raft consul --connect 127.0.0.1:1?token=S3CRET", 0, "at 127.0.0.1:1"),
            ("coordbench run --connect host=127.0.0.1 password=S3CRET", 64, "password=***"),
            ("coordbench run etcd --connect a:S3CRET@127.0.0.1:1 --connect a:S3CRET@127.0.0.1:1", 64, "twice"),
            ("ETCDCTL_USER=root coordbench run --connect etcd://S3CRET@127.0.0.1:1", 64, "put a colon"),
            ("coordbench run --connect 'host=127.0.0.1 user= password=S3CRET'", 64, "part of another value"),
            ("coordbench run --connect 'postgresql://127.0.0.1/db&password=S3CRET'", 64, "part of another value"),
            ("coordbench run consul://127.0.0.1:1?token=S3CRET", 64, "--connect"),
            ("coordbench run --connect consul://127.0.0.1:1", 0, "under coordbench-????????-"),
        ] as [(String, Int32, String)])
    func plans(_ line: String, _ status: Int32, _ expected: String) async throws {
        let result = try await Command.script(
            "set -af; \(line) --dry-run",
            files: [
                "open.yaml": "trials: [{systems: postgresql}]",
                "list.yaml": "trials: [{systems: zookeeper, connect: ['127.0.0.1:1', '127.0.0.1:2/kafka']}]",
                "secret.yaml": "trials: [{connect: 'host=127.0.0.1 password=S3CRET'}]",
            ])
        let shown = result.output + result.errors
        #expect(result.status == status && shown.contains(expected), "\(result.testDescription)")
        #expect(!shown.contains("S3CRET"), "\(result.testDescription)")
    }

    @Test("limit takes a login")
    func limit() async throws {
        let result = try await Command.script(
            "coordbench limit postgresql --connect \"postgresql://ann:S3CRET@/shop?host=$PWD\" --vary clients=1..2 "
                + "--until 'p99 > 1s' -o r; status=$?; grep -r S3CRET .; exit $status")
        result.expect(status: 69, error: "postgresql://ann:@/shop")
        #expect(!(result.output + result.errors).contains("S3CRET"), "\(result.testDescription)")
    }
}

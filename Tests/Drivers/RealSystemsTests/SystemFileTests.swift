import ByteCoding
import Harness
import InputFiles
import Locking
import SystemFiles
import Testing
import Transactional

@testable import RealSystems

@Suite("Reading a system file, and its HTTP requests")
struct SystemFileTests {
    private static let head = "service: key-value\npromise: linearizable\noptions: {space: 'a b\"'}\nclient:\n  http:\n"
    private static let put = "    put: {path: /kv/$KEY, body: $VALUE}\n"

    private func exchange(_ verb: SystemFile.Verb, _ requests: String) throws -> HTTPExchange {
        let setup = SystemSetup(try SystemFile.parse(Self.head + requests, path: "mine.yaml"), .init(), lender: nil)
        return try #require(setup.http.flatMap { HTTPExchange(verb, of: $0, options: setup.options, prefix: "x/\"") })
    }

    private func response(_ text: String, ending: HTTPResponse.Ending = .awaited) throws -> HTTPResponse? {
        try Array(text.utf8).withUnsafeBytes { try HTTPResponse.parse($0, ending: ending)?.response }
    }

    @Test(
        "a built-in driver asks for the file's promise, unless the file names a level",
        arguments: [
            ("strict-serializable", "postgresql", "serializable"), ("serializable", "postgresql", "serializable"),
            ("snapshot-isolation", "postgresql", "snapshot-isolation"),
            ("serializable", "postgresql[level=read-committed]", "read-committed"),
        ])
    func level(promise: String, driver: String, asked: String) throws {
        let text = "service: transactions\npromise: \(promise)\nclient: '\(driver)'\n"
        let lender = try OutsideEntry.lender(of: try SystemFile.parse(text, path: "mine.yaml"), TransactionService.self)
        #expect((lender as? PostgreSQLTransactionSystem)?.promise.level.rawValue == asked)
    }

    @Test(
        "a lock must end with its lease, unless the file or its driver says otherwise",
        arguments: [
            ("client: {adapter: a}", true), ("client: {adapter: a}\nleases: false", false), ("client: etcd", true),
            ("client: zookeeper", false), ("client: postgresql", false),
        ])
    func leases(keys: String, mustEnd: Bool) throws {
        let file = try SystemFile.parse("service: lock\npromise: exclusive\n\(keys)\n", path: "mine.yaml")
        let setup = SystemSetup(file, .init(), lender: try OutsideEntry.lender(of: file, LockService.self))
        #expect(LockSource.endsWithLease(try DescribedSystem<LockService>(setup).promise) == mustEnd)
    }

    @Test("a promise equals the one that an outsider makes from its public values")
    func equalPromise() {
        let outsiders = LockPromise(exclusion: .withinLeases, order: .any, isFenced: true)
        var own = outsiders
        own.isKeptAlive = true
        #expect(Set([own, outsiders]).count == 1)
        own.isFenced = false
        #expect(own != outsiders)
    }

    @Test(
        "a mistake names its line",
        arguments: [
            ("    get: {path: /kv/$KYE}\n", "no variable $KYE"), ("    get: {path: /kv/a}\n", "must have $KEY"),
            ("    get: {path: /$KEY, mising: 404}\n", "missing"),
            ("    get: {path: /$KEY, missing: gone}\n", "no status code"),
            ("    get: {path: 'http://a/$KEY'}\n", "begins with /"),
        ])
    func mistake(line: String, message: String) {
        let error = #expect(throws: ScenarioError.self) {
            try SystemFile.parse(Self.head + Self.put + line, path: "mine.yaml")
        }
        #expect(
            error?.description.hasPrefix("mine.yaml:7:") == true && error?.description.contains(message) == true,
            "\(error as Any)")
    }

    @Test("a key is escaped for the place where it goes")
    func escaping() throws {
        let get = try exchange(
            .get, Self.put + "    get: {path: /$SPACE/$KEY, json: {k: $KEY, s: $SPACE, b: $KEY_BASE64}}\n")
        let request = Request(.get, "k1")
        #expect(get.path.bytes(for: request) == "/a%20b%22/x%2F%22k1")
        #expect(get.body?.bytes(for: request) == #"{"k":"x/\u0022k1","s":"a b\u0022","b":"eC8iazE="}"#)
    }

    @Test(
        "only the answers that the file names say that a request wasn't done",
        arguments: [
            (200, #"{"v":"a"}"#, "a"), (200, "{}", "missing"), (200, #"{"error":"no leader"}"#, "not done"),
            (429, "", "not done"),
            (200, #"{"v":"#, "unknown"), (500, "{}", "unknown"), (404, "", "unknown"),
        ])
    func meaning(status: Int, body: String, expected: String) throws {
        let lines =
            "    get: {path: /$KEY, value: v, missing: {field: v, is: null}}\n    not-done: [429, {contains: no leader}]\n"
        let answer = try #require(try response("HTTP/1.1 \(status) X\r\nContent-Length: \(body.count)\r\n\r\n\(body)"))
        let meaning =
            switch try exchange(.get, Self.put + lines).reply(in: answer) {
            case .success(.done(let value)): value.text
            case .success(let other): "\(other)"
            case .failure(let failure): failure.isUnknown ? "unknown" : "not done"
            case nil: "redirect"
            }
        #expect(meaning == expected)
    }

    @Test("a body without a length lasts until the connection ends, unless its status has none")
    func bodies() throws {
        #expect(try response("HTTP/1.0 200 OK\r\n\r\nab") == nil)
        let whole = try #require(try response("HTTP/1.0 200 OK\r\n\r\nab", ending: .reached))
        #expect(whole.body == "ab" && whole.isUnbounded && whole.isLast)
        #expect(try response("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n")?.status == 204)
    }
}

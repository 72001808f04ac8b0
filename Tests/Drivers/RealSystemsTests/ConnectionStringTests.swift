import Harness
import Testing
import Workload

@testable import RealSystems

@Suite("Addresses of PostgreSQL against libpq")
struct ConnectionStringTests {
    private static let signs = ["@", ",", "/", "?", ":", "=", "&", "%40", "%2C", "%2F", "+", "#", "é"]

    /// A URI in which delimiters stand unescaped in any part.
    private func uri(_ random: inout SplitMix64) -> String {
        func pick(_ choices: [String]) -> String { choices[Int.random(in: choices.indices, using: &random)] }
        func word() -> String {
            (0..<3).map { _ in pick(["a", "b", "1", "a", "b", "2", pick(Self.signs)]) }.joined()
        }
        func host() -> String { pick(["db", "10.0.0.1", "[::1]", "%2Frun"]) + pick(["", ":1", ":2"]) }
        func option() -> String { pick(["application_name", "options", "user", "password", "host"]) + "=" + word() }
        let parts = [
            pick(["", "\(word())@", "\(word()):\(word())@"]), pick([host(), "\(host()),\(host())"]),
            pick(["", "/\(word())"]), pick(["", "?\(option())", "?\(option())&\(option())"]),
        ]
        return "postgresql://" + parts.joined()
    }

    /// libpq's parameters for each host; nil if it couldn't try to connect.
    private func witness(_ text: String) -> [[String: String]]? {
        // libpq takes a second `@` into the host, where people mean it for the password.
        let afterLogin = text.dropFirst("postgresql://".count).prefix { $0 != "/" }.drop { $0 != "@" }.dropFirst()
        guard !afterLogin.prefix(while: { $0 != "?" }).contains("@"), let found = try? ConnectionString.parse(text)
        else { return nil }
        let list = { (name: String) in found[name, default: ""].split(separator: ",", omittingEmptySubsequences: false)
        }
        let (hosts, ports) = (list("host"), list("port"))
        guard [1, hosts.count].contains(ports.count), ports.allSatisfy({ $0.isEmpty || UInt16($0) != nil }),
            hosts.allSatisfy({ $0.isEmpty || $0.first == "/" || AddressText.isHost($0) })
        else { return nil }
        return hosts.indices.map { place in
            let port = UInt16(ports[min(place, ports.count - 1)]).map { "\($0)" } ?? ""
            return found.merging(["host": String(hosts[place]), "port": port]) { $1 }.filter { !$0.value.isEmpty }
        }
    }

    @Test("a URI that libpq can use gives libpq's hosts, login and options, or is refused", arguments: 1...4)
    func agrees(seed: Int) throws {
        var random = SplitMix64(seed: UInt64(seed))
        var (usable, agreed) = (0, 0)
        for _ in 0..<500 {
            let text = uri(&random)
            guard let expected = witness(text) else { continue }
            usable += 1
            guard let urls = try? ConnectionString.servers(in: text) else { continue }
            // A driver gets the stored address and its secrets.
            let parameters = try urls.map { url in
                var stored = try ServerURL(parsing: url.stored())
                stored.secrets = url.secrets
                return ConnectionString.parameters(of: stored).filter { !$0.value.isEmpty }
            }
            try #require(parameters == expected, "\(text)")
            agreed += 1
        }
        #expect(usable > 250 && 10 * agreed > 8 * usable, "\(agreed) of \(usable)")
    }
}

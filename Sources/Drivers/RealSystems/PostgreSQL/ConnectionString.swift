import CClientLibraries
import Deployments
import LoopbackRuntime
import UserText

/// The ways to name servers of PostgreSQL: libpq's URIs and keywords, and the URLs of JDBC and SQLAlchemy.
enum ConnectionString {
    /// The keywords by which a text is taken for libpq's although no system is named.
    private static let keywords = ["host", "hostaddr", "port", "dbname", "user", "password", "service", "sslmode"]
    /// The name of a socket's file, before its port.
    private static let socketName = "/.s.PGSQL."

    static func recognises(_ text: String) -> Bool {
        guard let scheme = AddressText.scheme(of: text).name else { return keywords.contains(keyword(of: text) ?? "") }
        return scheme == "jdbc:postgresql" || scheme.hasPrefix("postgresql+") || scheme.hasPrefix("postgres+")
    }

    /// The word before the equals sign with which a text begins.
    private static func keyword(of text: String) -> String? {
        let word = text.prefix { $0.isLetter || $0 == "_" }
        return text[word.endIndex...].drop(while: \.isWhitespace).first == "=" ? String(word) : nil
    }

    /// One address for each host in a text.
    static func servers(in text: String) throws -> [ServerURL] {
        guard keyword(of: text) == nil else {
            return try servers(with: try parse(text, isQuotable: !text.contains("password")))
        }
        return try AddressText.servers(in: text) { address in
            if let scheme = address.scheme, recognises("\(scheme)://") { return try servers(at: address) }
            // A plan can be made without libpq. The run then says how to install it.
            guard (try? Library.libPQ.require()) != nil else { return try address.urls(lone: .user) }
            if ServerURL.isOwn(address.scheme) { return try servers(at: address) }
            return try address.urls(lone: .user).flatMap { url -> [ServerURL] in
                if url.user == nil, url.path.isEmpty, url.options.isEmpty { return [url] }
                let uri = "postgresql:///?" + query(parameters(of: url).sorted { $0.key < $1.key }.map { ($0, $1) })
                return try servers(with: try parse(uri, isQuotable: url.password == nil))
            }
        }
    }

    /// Hands a URL to libpq with all escaped that people leave unescaped, such as a slash in a password.
    private static func servers(at address: AddressText) throws -> [ServerURL] {
        let hosts = address.places.prefix { $0 != "/" }
        let path = address.places.dropFirst(hosts.count)
        // To libpq, `a/one,b/two` is one host, and an `@` in an option ends a login unless a slash comes first.
        let query = address.options.map(\.value).joined().prefix { $0 != "/" }
        if path.contains(",") || (address.login.isEmpty && path.isEmpty && query.contains("@")) {
            throw AddressRefusal.twoReadings
        }
        let (user, password) = address.credentials(lone: .user)
        var options = [("user", user), ("password", password)].compactMap { name, value in value.map { (name, $0) } }
        options += try translated(address.options, from: address.scheme ?? "")
        let list = hosts.split(separator: ",", omittingEmptySubsequences: false).map { $0.trimmed }.map { host in
            host.first == "[" && !host.contains("%25") ? host.replacing("%", with: "%25") : host
        }
        let database = AddressText.encoded(AddressText.decoded(path.dropFirst()))
        var found = try parse(
            "postgresql://\(list.joined(separator: ","))/\(database)?\(Self.query(options))",
            isQuotable: !address.options.contains { $0.name.contains("password") })
        if address.scheme == "jdbc:postgresql", found["host"] == nil { found["host"] = "localhost" }
        return try servers(with: found, scheme: address.scheme == "postgres" ? "postgres" : "postgresql")
    }

    private static func query(_ options: [(String, String)]) -> String {
        options.map { "\(AddressText.encoded($0))=\(AddressText.encoded($1))" }.joined(separator: "&")
    }

    /// The options of a URL under libpq's names.
    private static func translated(_ typed: [AddressText.Option], from scheme: String) throws -> [(String, String)] {
        let names = ["username": "user", "applicationname": "application_name", "connecttimeout": "connect_timeout"]
        // These tune JDBC's own client. The load always goes to the server that takes writes.
        let idle = [
            "targetservertype", "loadbalancehosts", "preparethreshold", "rewritebatchedinserts", "sockettimeout",
            "tcpkeepalive", "stringtype", "logintimeout",
        ]
        let (isJDBC, isSQLAlchemy) = (scheme.hasPrefix("jdbc:"), scheme.contains("+"))
        let options = typed.map { name, value in
            (name: name, value: AddressText.decoded(isJDBC || isSQLAlchemy ? value.replacing("+", with: " ") : value))
        }
        var all: [(String, String)] = []
        for (name, value) in options where !isJDBC || !idle.contains(name) {
            switch name {
            case "ssl" where isJDBC:
                // An explicit `sslmode` wins, since libpq takes the last value.
                if ["", "true"].contains(value.lowercased()) { all.insert(("sslmode", "verify-full"), at: 0) }
            case "ssl" where isSQLAlchemy && value != "true": all.append(("sslmode", value))
            case "currentschema" where isJDBC:
                let others = options.filter { $0.name == "options" }.map(\.value)
                let path = value.replacing("\\", with: "\\\\").replacing(" ", with: "\\ ")
                all.append(("options", (others + ["-csearch_path=\(path)"]).joined(separator: " ")))
            case "options" where isJDBC && options.contains { $0.name == "currentschema" }: break
            default: all.append((names[name] ?? name, value))
            }
        }
        // SQLAlchemy names several servers as `host=a:5432&host=b:5432`.
        let hosts = all.filter { $0.0 == "host" }.map(\.1)
        guard isSQLAlchemy, hosts.count > 1 || hosts.first?.count(where: { $0 == ":" }) == 1 else { return all }
        let places = try hosts.map { try AddressText.host($0[...]) }
        let ports = places.contains { $0.port != nil } ? places.map { $0.port.map { "\($0)" } ?? "" } : []
        return all + [("host", places.map(\.name).joined(separator: ","))]
            + (ports.isEmpty ? [] : [("port", ports.joined(separator: ","))])
    }

    /// The parameters that libpq finds in a text, without those of its variables and files.
    ///
    /// - Parameter isQuotable: whether an error may name an unknown option. It may be the rest of an unescaped password.
    static func parse(_ text: String, isQuotable: Bool = false) throws -> [String: String] {
        try Library.libPQ.require()
        let pq = Library.libPQ.functions
        var error: UnsafeMutablePointer<CChar>?
        defer { pq.PQfreemem(error) }
        guard !text.utf8.contains(0), let options = pq.PQconninfoParse(text, &error) else {
            // libpq's other messages quote values.
            let message = error.map { String(cString: $0).trimmed } ?? ""
            let isName = ["invalid connection option", "invalid URI query parameter"].contains(where: message.hasPrefix)
            throw AddressRefusal(
                isName && isQuotable
                    ? "libpq reports an \(message)" : "libpq can't read the address, or doesn't know one of its options"
            )
        }
        defer { pq.PQconninfoFree(options) }
        var found: [String: String] = [:]
        var option = options
        while let keyword = option.pointee.keyword {
            found[String(cString: keyword)] = option.pointee.val.map { String(cString: $0) }
            option += 1
        }
        return found
    }

    /// Pairs the lists of hosts, addresses and ports as libpq does.
    private static func servers(with found: [String: String], scheme: String = "postgresql") throws -> [ServerURL] {
        var rest = found
        func take(_ name: String) -> String? { rest.removeValue(forKey: name).flatMap { $0.isEmpty ? nil : $0 } }
        let lists = ["host", "hostaddr", "port"].map { name in
            take(name)?.split(separator: ",", omittingEmptySubsequences: false).map(String.init) ?? []
        }
        let count = max(1, lists[0].count, lists[1].count)
        let counts = [lists[0].count, lists[1].count, lists[2].count == 1 ? count : lists[2].count]
        guard counts.allSatisfy([0, count].contains) else {
            throw AddressRefusal("host, hostaddr and port are lists of different lengths")
        }
        var shared = ServerURL(host: "", port: nil)
        (shared.scheme, shared.user, shared.password) = (scheme, take("user"), take("password"))
        shared.path = take("dbname") ?? ""
        shared.options = rest
        return try (0..<count).map { place in
            let own = lists.map { $0.isEmpty ? "" : $0[min(place, $0.count - 1)] }
            guard count == 1 || !own[0].isEmpty || !own[1].isEmpty else { throw AddressRefusal.noHost }
            return try server(shared, host: own[0], address: own[1], port: own[2])
        }
    }

    private static func server(_ shared: ServerURL, host: String, address: String, port: String) throws -> ServerURL {
        var url = shared
        let number = UInt16(port.trimmed)
        guard port.isEmpty || number ?? 0 > 0, address.isEmpty || AddressText.isHost(address[...]) else {
            throw AddressRefusal.noHost
        }
        if !address.isEmpty { url.options["hostaddr"] = address }
        if host.first == "/" || AddressText.isHost(host[...]) {
            (url.host, url.port) = (host, number)
            if url.isSocket, host.utf8.count > SocketAddress.longestPath { throw ServerURL.badSocket }
        } else {
            // libpq's own default, or a socket in the abstract namespace.
            guard host.isEmpty || (host.first == "@" && AddressText.isHost(host.dropFirst())) else {
                throw AddressRefusal.noHost
            }
            (url.options["host"], url.options["port"]) = (host.isEmpty ? nil : host, number.map { "\($0)" })
        }
        return url
    }

    /// The parameters of libpq for one server. A socket is named by its folder or by its file.
    static func parameters(of url: ServerURL) -> [String: String] {
        var (host, port) = (url.host, url.port.map { "\($0)" })
        if url.isSocket, let name = host.firstRange(of: socketName) {
            (host, port) = (String(host[..<name.lowerBound]), String(host[name.upperBound...]))
        }
        let own = ["host": host, "port": port, "user": url.user, "password": url.password, "dbname": url.path]
        return url.options.merging(own.compactMapValues { $0?.isEmpty == false ? $0 : nil }) { option, _ in option }
    }
}

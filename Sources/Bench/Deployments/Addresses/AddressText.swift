import UserText

/// The reason why a text isn't an address. It doesn't quote the text, any part of which may be a password.
package struct AddressRefusal: Error, Equatable, CustomStringConvertible {
    package let description: String

    package init(_ reason: String) { description = reason }

    package static let twoReadings = AddressRefusal(
        "the address can be read in two ways; within a login, a path or an option, write @ as %40, / as %2F, "
            + "? as %3F and a comma as %2C")
    package static let noHost = AddressRefusal(
        "host:port is needed, the port from 1 to 65535, and an IPv6 host in brackets")
}

/// An address as it was typed, cut into its parts: `scheme://login@host,host/path?options`.
///
/// People don't escape their passwords, so the login ends at the last `@` before the options. A text is refused if the
/// rules of RFC 3986 would find another host in it.
package struct AddressText {
    /// An option with its decoded name in lower case, and its value as typed.
    package typealias Option = (name: String, value: Substring)

    /// The scheme in lower case; nil if there is none.
    package let scheme: String?
    /// The decoded parts of the login before and after its first colon; empty if there is no login.
    package private(set) var login: [String] = []
    /// The hosts, ports and paths, as typed.
    package let places: Substring
    package private(set) var options: [Option]

    /// The options that say where one server is, and so don't reach the other addresses of a list.
    private static let placeOptions = ["host", "hostaddr", "port", "dbname", "service", "servername"]
    private static let loginOptions = ["user", "username", "password", "token"]

    /// Reads the addresses of a list. The options at its end reach each address that has none.
    ///
    /// - Parameter read: makes the servers of one address, and throws if the system's own client would refuse it.
    package static func servers(in text: String, read: (AddressText) throws -> [ServerURL]) throws -> [ServerURL] {
        // A combining mark would hide the delimiter before it.
        guard !text.contains(where: { !$0.isASCII && $0.utf8.contains(where: "@/?,:&=%[]".utf8.contains) }) else {
            throw AddressRefusal.twoReadings
        }
        func isPossible(_ reading: AddressText) -> Bool {
            do { return try !read(reading).isEmpty } catch { return error as? AddressRefusal == .twoReadings }
        }
        var all = try pieces(of: text).map { try AddressText($0.trimmed, isValid: isPossible) }
        let last = all[all.count - 1]
        for place in all.indices.dropLast() where all[place].options.isEmpty && !last.isSocket {
            let own = placeOptions + (all[place].login.isEmpty ? [] : loginOptions)
            all[place].options = last.options.filter { !own.contains($0.name) }
        }
        return try all.flatMap(read)
    }

    /// Cuts a list before each scheme, and between addresses such as `ann:x@a:1,bob:y@b:2`.
    private static func pieces(of text: String) -> [String] {
        var (pieces, previous, mayEnd) = ([String](), ""[...], false)
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let scheme = scheme(of: part.trimmed).name
            let hasLogin = part.firstIndex(of: "@").map { part[..<$0].contains(":") } == true
            let isNew = scheme != nil || (mayEnd && hasLogin && previous.contains("@") && hasPort(atEndOf: previous))
            if pieces.isEmpty || isNew {
                pieces.append(String(part))
                mayEnd = !ServerURL.isOwn(scheme)
            } else {
                pieces[pieces.count - 1] += "," + part
            }
            (previous, mayEnd) = (part, mayEnd && !part.contains("?"))
        }
        return pieces
    }

    private init(_ text: String, isValid: (AddressText) -> Bool) throws(AddressRefusal) {
        let (scheme, body) = Self.scheme(of: text)
        let head = body[..<(body.indices.first { Self.beginsOptions(body[$0...]) } ?? body.endIndex)]
        let isPath = body.first == "/" && (scheme == nil || ServerURL.isLocal(scheme))
        let end = isPath ? nil : head.lastIndex(of: "@")
        self.init(scheme, body, loginEnd: end)
        guard let end else { return }
        if let stop = body[..<end].firstIndex(where: "/?".contains) {
            let hasLogin = body[..<stop].contains("@")
            if hasLogin || (!isSocket && isValid(AddressText(scheme, body, loginEnd: nil))) { throw .twoReadings }
        }
        // The login may hold the first addresses of a list.
        let parts = body[..<end].split(separator: ",", omittingEmptySubsequences: false)
        let mayFollowHost = scheme == nil || parts[parts.count - 1].contains(":")
        if parts.dropLast().contains(where: { $0.contains("@") || (mayFollowHost && Self.hasPort(atEndOf: $0)) }) {
            throw .twoReadings
        }
    }

    private init(_ scheme: String?, _ body: Substring, loginEnd: String.Index?) {
        let rest = loginEnd.map { body[$0...].dropFirst() } ?? body
        let places = rest.prefix { $0 != "?" }
        (self.scheme, self.places) = (scheme, places)
        options = rest.dropFirst(places.count + 1).split(separator: "&").map { option in
            let name = option.prefix { $0 != "=" }
            return (Self.decoded(name).lowercased(), option.dropFirst(name.count + 1))
        }
        guard let loginEnd else { return }
        login = body[..<loginEnd].split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
            .map(Self.decoded)
    }

    /// Whether the first place is the path of a Unix socket.
    package var isSocket: Bool {
        ServerURL.isLocal(scheme) || (scheme == nil && login.isEmpty && places.first == "/")
    }

    /// Whether a text begins with `?name=`. A question mark is otherwise a part of a password, if an `@` follows.
    private static func beginsOptions(_ text: Substring) -> Bool {
        guard text.first == "?" else { return false }
        let name = text.dropFirst().prefix { $0.isLetter || $0.isNumber || "_-.%&".contains($0) }
        return !name.isEmpty && text[name.endIndex...].first == "="
    }

    /// Whether a text is `host:port`, with or without a login and a path.
    private static func hasPort(atEndOf text: Substring) -> Bool {
        let place = text.lastIndex(of: "@").map { text[$0...].dropFirst() } ?? text
        return (try? host(place.prefix { $0 != "/" }.trimmed[...]))?.port != nil
    }

    /// The scheme in lower case, which may begin with `jdbc:`, and the text after it.
    package static func scheme(of text: String) -> (name: String?, rest: Substring) {
        let start = text.prefix(5).lowercased() == "jdbc:" ? text.dropFirst(5) : text[...]
        let rest = start.drop { $0.isASCII && ($0.isLetter || $0.isNumber || "+-_".contains($0)) }
        let name = text[..<rest.startIndex].lowercased()
        if rest.hasPrefix("://"), name.first?.isLetter == true { return (name, rest.dropFirst(3)) }
        return name == "unix" && rest.hasPrefix(":/") ? (name, rest.dropFirst()) : (nil, text[...])
    }

    /// Reads `host`, `host:port` or `[::1]:port`.
    package static func host(_ text: Substring) throws(AddressRefusal) -> (name: String, port: UInt16?) {
        let isBracketed = text.first == "["
        let name = isBracketed ? text.dropFirst().prefix { $0 != "]" } : text.prefix { $0 != ":" }
        let rest = text.dropFirst(name.count + (isBracketed ? 2 : 0))
        let port = rest.first == ":" ? UInt16(rest.dropFirst()) : nil
        // A URL escapes the percent sign before the zone of an IPv6 address.
        let host = name.replacing("%25", with: "%")
        guard isHost(host), rest.isEmpty || port ?? 0 > 0, !isBracketed || text.contains("]") else { throw .noHost }
        return (String(host), port)
    }

    /// Whether a text is a host's name or an IP address without brackets.
    package static func isHost(_ name: Substring) -> Bool {
        let signs = name.count { $0 == ":" } > 1 ? ":.%-_" : ".-_"
        return (1...253).contains(name.count) && !name.contains("%25")
            && name.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || signs.contains($0)) }
    }

    /// Decodes percent escapes such as `%3A`. Any other percent sign stands for itself.
    package static func decoded(_ text: Substring) -> String {
        var bytes: [UInt8] = []
        var rest = text.utf8[...]
        while let byte = rest.popFirst() {
            let digits = rest.prefix(byte == UInt8(ascii: "%") ? 2 : 0)
                .compactMap { Character(Unicode.Scalar($0)).hexDigitValue }
            bytes.append(digits.count == 2 ? UInt8(16 * digits[0] + digits[1]) : byte)
            if digits.count == 2 { rest = rest.dropFirst(2) }
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    /// Escapes the delimiters of an address, and all that isn't printable ASCII.
    package static func encoded(_ text: String) -> String {
        text.utf8.map { byte in
            let character = Character(Unicode.Scalar(byte))
            let isPlain = byte > 0x20 && byte < 0x7F && !"%:@/?&=,'\"".contains(character)
            return isPlain ? String(character) : "%" + String(0x100 + Int(byte), radix: 16).dropFirst()
        }.joined()
    }
}

extension AddressText {
    /// The meaning of a login without a colon.
    package enum LoneLogin: Sendable {
        case user
        case secret
    }

    /// The user and the password of the login; nil for a part that is empty.
    package func credentials(lone: LoneLogin) -> (user: String?, password: String?) {
        let parts = (login.count == 1 && lone == .secret ? [""] + login : login) + ["", ""]
        return (parts[0].isEmpty ? nil : parts[0], parts[1].isEmpty ? nil : parts[1])
    }

    /// A URL for each host, with the options. A host without a path gets that of the last one.
    ///
    /// - Parameter sharesLogin: whether the login is for all hosts, and not only for the first.
    package func urls(lone: LoneLogin, sharesLogin: Bool = true) throws(AddressRefusal) -> [ServerURL] {
        let texts = places.split(separator: ",", omittingEmptySubsequences: false).map { $0.trimmed[...] }
        var urls: [ServerURL] = []
        for text in texts {
            var url = try url(at: text, isFirst: urls.isEmpty)
            // In `a/one,two` the comma may belong to the path.
            if urls.last?.path.isEmpty == false, url.port == nil, !text.contains("/") { throw .twoReadings }
            if sharesLogin || urls.isEmpty { (url.user, url.password) = credentials(lone: lone) }
            try url.take(options)
            guard !url.host.isEmpty || (url.scheme != nil && texts.count == 1 && url.password == nil) else {
                throw .noHost
            }
            urls.append(url)
        }
        for place in urls.indices where urls[place].path.isEmpty && !urls[place].isSocket {
            urls[place].path = urls[urls.count - 1].path
        }
        return urls
    }

    private func url(at text: Substring, isFirst: Bool) throws(AddressRefusal) -> ServerURL {
        if isFirst ? isSocket : text.first == "/" && !ServerURL.isOwn(scheme) {
            guard !text.isEmpty else { throw ServerURL.badSocket }
            return ServerURL(host: (ServerURL.isPath(text) ? "" : "./") + text, port: nil)
        }
        let place = text.prefix { $0 != "/" }
        var url = ServerURL(host: "", port: nil)
        if !place.isEmpty { (url.host, url.port) = try Self.host(place) }
        guard url.port != nil || (scheme != nil && !isSocket) else { throw .noHost }
        url.scheme = ServerURL.isOwn(scheme) ? scheme : nil
        if url.scheme == nil { url.port = url.port ?? ServerAddress.usualPort }
        url.path = Self.decoded(text.dropFirst(place.count + 1))
        return url
    }
}

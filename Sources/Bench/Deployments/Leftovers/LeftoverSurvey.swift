import ProtocolKit

/// The data that one trial has left on servers.
package struct Leftover: Sendable, Hashable {
    /// The trial's prefix, as the servers spell it.
    package let prefix: String
    /// The number of things of each kind, such as `keys`.
    package fileprivate(set) var counts: [String: Int] = [:]
    /// A name under the prefix that no load makes; nil if there is none. Nothing of such a prefix is removed.
    package fileprivate(set) var foreignName: String?
}

/// Sorts the names that servers list by the trials that made them.
///
/// A name is a trial's only if it has the start, a tag, a separator, and then a name that loads use.
package struct LeftoverSurvey: Sendable {
    /// The start of all prefixes: `--key-prefix`, or the default.
    package let start: String
    private var found: [String: Leftover] = [:]

    package init(start: String?) { self.start = start ?? NamePrefix.usual }

    /// The trials that have left something, in the order of their prefixes.
    package var leftovers: [Leftover] { found.values.sorted { $0.prefix < $1.prefix } }

    /// The prefix at the beginning of a name; nil if it has none.
    ///
    /// - Parameters:
    ///   - spelling: the start as the servers spell it.
    ///   - separators: the characters that may follow the tag.
    package func prefix(of name: String, behind spelling: String, separators: String = ":") -> String? {
        guard name.utf8.starts(with: spelling.utf8) else { return nil }
        let rest = name.utf8.dropFirst(spelling.utf8.count)
        let tag = Array(rest.prefix(RunPrefix.tagLength))
        guard let end = rest.dropFirst(RunPrefix.tagLength).first, separators.utf8.contains(end) else { return nil }
        // Only the default start has the program's name, so only there a tag needs no checksum.
        guard RunPrefix.isChecked(tag) || (start == NamePrefix.usual && RunPrefix.looksRandom(tag)) else { return nil }
        return spelling + String(decoding: tag + [end], as: UTF8.self)
    }

    /// Counts a name if it has a prefix.
    ///
    /// - Parameters:
    ///   - kind: what the name stands for, in the plural.
    ///   - isOwn: gets the ``shape(of:)`` of the name after its prefix, and returns whether loads make such names.
    package mutating func note(
        _ name: String, behind spelling: String, separators: String = ":", as kind: String, isOwn: (String) -> Bool
    ) {
        guard let prefix = prefix(of: name, behind: spelling, separators: separators) else { return }
        var leftover = found.removeValue(forKey: prefix) ?? Leftover(prefix: prefix)
        leftover.counts[kind, default: 0] += 1
        if !isOwn(Self.shape(of: name.utf8.dropFirst(prefix.utf8.count))) { leftover.foreignName = name }
        found[prefix] = leftover
    }

    /// A name with `#` in place of each number: `lock/#` for `lock/17`. A `#` of its own becomes `?`.
    package static func shape(of name: some Sequence<UInt8>) -> String {
        var shape: [UInt8] = []
        for byte in name {
            guard (0x30...0x39).contains(byte) else {
                shape.append(byte == UInt8(ascii: "#") ? UInt8(ascii: "?") : byte)
                continue
            }
            if shape.last != UInt8(ascii: "#") { shape.append(UInt8(ascii: "#")) }
        }
        return String(decoding: shape, as: UTF8.self)
    }
}

import ProtocolKit

/// The prefix of one trial's names: a start that the user may choose, a tag of eight characters, and a colon.
///
/// The tag's last three characters are a checksum of the first five, so an application's name rarely passes for one.
package enum RunPrefix {
    package static let tagLength = 8
    private static let randomLength = 5
    private static let alphabet = Array("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz".utf8)

    /// Returns a new prefix that begins with `start` or the default.
    package static func drawn(behind start: String?) -> String {
        let unchecked = NamePrefix.drawn(behind: start).utf8.dropLast(tagLength - randomLength + 1)
        return String(decoding: Array(unchecked) + checksum(unchecked.suffix(randomLength)), as: UTF8.self) + ":"
    }

    /// FNV-1a, in three digits of base 62. It must never change, since later revisions look for these tags.
    private static func checksum(_ characters: some Sequence<UInt8>) -> [UInt8] {
        let hash = characters.reduce(UInt32(2_166_136_261)) { ($0 ^ UInt32($1)) &* 16_777_619 }
        return [62 * 62, 62, 1].map { alphabet[Int(hash) / $0 % 62] }
    }

    /// Whether the characters are a tag with its checksum.
    static func isChecked(_ tag: [UInt8]) -> Bool {
        tag.count == tagLength && tag.allSatisfy(alphabet.contains)
            && tag.suffix(tagLength - randomLength).elementsEqual(checksum(tag.prefix(randomLength)))
    }

    /// Whether the characters may be a tag without a checksum, as earlier revisions drew. A word or a date is none.
    static func looksRandom(_ tag: [UInt8]) -> Bool {
        // Digits, capitals and small letters lie in different blocks of 32 characters.
        tag.count == tagLength && tag.allSatisfy(alphabet.contains) && Set(tag.dropFirst().map { $0 / 32 }).count > 1
    }
}

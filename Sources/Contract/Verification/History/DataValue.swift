import UserText

/// A value of EDN or JSON, as far as histories need it.
///
/// Equality follows the format's rules. Strings and symbols are compared bytewise, without Unicode normalisation, and
/// invalid UTF-8 is preserved. ``DataReader`` sorts the elements of sets and maps, so their order in the file doesn't
/// matter.
enum DataValue: Hashable, Sendable {
    case null
    case boolean(Bool)
    case integer(Int64)
    /// A number that isn't a 64-bit integer, in the canonical form of ``DecimalNumber``. The box keeps all values small.
    indirect case number(String)
    case text([UInt8])
    /// A keyword with its colon, a symbol, a character, or a number that the format doesn't know.
    case symbol([UInt8])
    case list([DataValue])
    case set([DataValue])
    case map([Field])

    /// A key-value pair of a map.
    struct Field: Hashable, Sendable {
        var key: DataValue
        var value: DataValue
    }

    /// The word of a keyword, symbol or text: `:read`, `read` and `"read"` are the same.
    var word: String? {
        switch self {
        case .text(let text): String(decoding: text, as: UTF8.self)
        case .symbol(let symbol):
            String(decoding: symbol.first == UInt8(ascii: ":") ? symbol.dropFirst() : symbol[...], as: UTF8.self)
        default: nil
        }
    }

    /// The word as a name of the format's vocabulary, for which letter case and a keyword's colon don't matter.
    var term: String? { word.map { ($0.first == ":" ? String($0.dropFirst()) : $0).lowercased() } }

    /// Whether it is nil. This is quicker than a comparison.
    var isNull: Bool {
        if case .null = self { true } else { false }
    }

    /// The same as `==`, and quicker for integers.
    @inline(__always)
    func isSame(as other: DataValue) -> Bool {
        if case .integer(let own) = self, case .integer(let others) = other { own == others } else { self == other }
    }

    /// The placeholder for a value that `#_` discards.
    static let discarded = DataValue.symbol(Array("#_".utf8))

    var isDiscarded: Bool {
        if case .symbol = self { self == .discarded } else { false }
    }

    /// The elements of a list, or `nil`.
    var elements: [DataValue]? {
        if case .list(let elements) = self { elements } else { nil }
    }
}

extension DataValue {
    /// A canonical, prefix-free encoding: two values have the same bytes exactly if they are equal.
    var encoding: [UInt8] {
        var bytes: [UInt8] = []
        encode(into: &bytes)
        return bytes
    }

    private func encode(into bytes: inout [UInt8]) {
        func begin(_ kind: UInt8, _ number: UInt64) {
            bytes.append(kind)
            for shift in stride(from: 56, through: 0, by: -8) {
                bytes.append(UInt8(truncatingIfNeeded: number >> shift))
            }
        }
        switch self {
        case .null: bytes.append(0)
        case .boolean(let value): bytes.append(value ? 2 : 1)
        case .integer(let value): begin(3, UInt64(bitPattern: value))
        case .number(let text):
            begin(4, UInt64(text.utf8.count))
            bytes += text.utf8
        case .text(let text):
            begin(5, UInt64(text.count))
            bytes += text
        case .symbol(let text):
            begin(6, UInt64(text.count))
            bytes += text
        case .list(let elements):
            begin(7, UInt64(elements.count))
            for element in elements { element.encode(into: &bytes) }
        case .set(let elements):
            begin(8, UInt64(elements.count))
            for element in elements { element.encode(into: &bytes) }
        case .map(let fields):
            begin(9, UInt64(fields.count))
            for field in fields {
                field.key.encode(into: &bytes)
                field.value.encode(into: &bytes)
            }
        }
    }
}

extension DataValue: CustomStringConvertible {
    /// The value as EDN writes it, but with escapes only where two texts would look the same.
    var description: String {
        switch self {
        case .null: "nil"
        case .boolean(let value): "\(value)"
        case .integer(let value): "\(value)"
        case .number(let text): text
        case .text(let text): "\"\(Self.shown(text))\""
        case .symbol(let symbol): Self.shown(symbol)
        case .list(let elements): "[\(elements.map(\.description).joined(separator: " "))]"
        case .set(let elements): "#{\(elements.map(\.description).joined(separator: " "))}"
        case .map(let pairs): "{\(pairs.map { "\($0.key) \($0.value)" }.joined(separator: ", "))}"
        }
    }

    /// Formats a string for display, escaping control characters, combining accents and invalid UTF-8.
    static func shown(_ text: [UInt8]) -> String {
        guard let valid = String(validating: text, as: UTF8.self) else {
            return Printable.line(
                text.map { $0 < 0x80 ? String(UnicodeScalar($0)) : "\\x\(String($0, radix: 16))" }.joined())
        }
        let accents: ClosedRange<UnicodeScalar> = "\u{300}"..."\u{36f}"
        guard valid.unicodeScalars.contains(where: accents.contains) else { return Printable.line(valid) }
        return Printable.line(
            valid.unicodeScalars.map { accents.contains($0) ? "\\u0\(String($0.value, radix: 16))" : String($0) }
                .joined())
    }
}

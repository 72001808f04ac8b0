import ByteCoding
import Foundation
import SystemFiles

/// A part of an HTTP request, ready to be filled in. All that a trial fixes is text already.
struct HTTPTemplate: Sendable {
    private enum Field: String, Sendable {
        case key = "KEY", lock = "LOCK", value = "VALUE", expected = "EXPECTED", owner = "OWNER", token = "TOKEN"
        case milliseconds = "LEASE_MS", seconds = "LEASE_S", steps = "TXN"
    }

    private enum Piece: Sendable {
        case text(Bytes)
        case field(Field)
        case base64(Field)
    }

    private var pieces: [Piece] = []
    private let escaping: HTTPInterface.Escaping
    private let prefix: Bytes
    private let isHeader: Bool
    private let isVerbatim: Bool

    /// - Parameters:
    ///   - options: the values of the file's options, by their variables.
    ///   - prefix: the start of all keys and locks.
    init(
        _ template: TextTemplate, escaping: HTTPInterface.Escaping, options: [String: String], prefix: Bytes,
        isHeader: Bool = false
    ) {
        (self.escaping, self.prefix, self.isHeader) = (escaping, prefix, isHeader)
        isVerbatim = escaping == .none && !isHeader
        for part in template.parts {
            switch part {
            case .text(let text): append(Bytes(text))
            case .variable(let name):
                guard let field = Field(rawValue: name.replacing("_BASE64", with: "")) else {
                    append(escaped(Bytes(options[name] ?? "")))
                    continue
                }
                if field.rawValue == name, field == .key || field == .lock { append(escaped(prefix)) }
                pieces.append(field.rawValue == name ? .field(field) : .base64(field))
            }
        }
    }

    private mutating func append(_ text: Bytes) {
        guard case .text(let former)? = pieces.last else { return pieces.append(.text(text)) }
        pieces[pieces.count - 1] = .text(Bytes(former.array + text.array))
    }

    private func escaped(_ bytes: Bytes) -> Bytes {
        var output = ByteWriter(capacity: 3 * bytes.count)
        write(escaped: bytes, into: &output)
        return output.bytes()
    }

    /// The part for a request. One that is all text, or a value alone, is not copied.
    func bytes(for request: Request) -> Bytes {
        switch pieces.count <= 1 ? pieces.first ?? .text(Bytes()) : nil {
        case .text(let text): return text
        case .field(.value) where isVerbatim: return request.value
        default:
            var output = ByteWriter(capacity: 256 + request.value.count)
            write(request, into: &output)
            return output.bytes()
        }
    }

    func write(_ request: Request, into output: inout ByteWriter) {
        for piece in pieces {
            switch piece {
            case .text(let text): output.write(raw: text)
            case .field(.steps) where escaping == .json: output.write(raw: request.value)
            case .field(let field): write(escaped: Self.value(of: field, in: request), into: &output)
            case .base64(let field):
                let whole =
                    (field == .key || field == .lock ? prefix.array : []) + Self.value(of: field, in: request).array
                write(escaped: Bytes(Array(Data(whole).base64EncodedData())), into: &output)
            }
        }
    }

    private static func value(of field: Field, in request: Request) -> Bytes {
        switch field {
        case .key, .lock: request.name
        case .value, .steps: request.value
        case .expected: request.expected
        case .owner: request.owner
        case .token: request.token
        case .milliseconds: Bytes("\(request.leaseMilliseconds)")
        case .seconds: Bytes("\((request.leaseMilliseconds + 999) / 1_000)")
        }
    }

    private func write(escaped bytes: Bytes, into output: inout ByteWriter) {
        if case .json = escaping { return output.write(jsonEscaped: bytes) }
        guard !isVerbatim else { return output.write(raw: bytes) }
        bytes.withUnsafeBytes { region in
            for byte in region {
                let isPlain =
                    isHeader
                    ? byte >= 0x20 : (byte | 0x20) &- 0x61 < 26 || byte &- 0x30 < 10 || "-._~".utf8.contains(byte)
                output.write(isPlain ? byte : UInt8(ascii: "%"))
                if !isPlain { output.write(hexadecimal: byte) }
            }
        }
    }
}

import ByteCoding
import KeyValue
import ProtocolKit
import RESP
import Transactions

/// A part of a scan's result, from one partition.
struct Page: Sendable {
    struct Item: Sendable {
        var key: Bytes
        var value: Bytes
    }

    var items: [Item] = []
    /// The key from which the scan goes on; nil at the end of the range.
    var next: Bytes?
}

/// An answer of a ``DatabaseNode``.
public struct DatabaseResponse: Sendable {
    enum Answer: Sendable {
        case plain(KeyValueResponse)
        case list(StoredValue)
        indirect case page(Page)
        indirect case partitions(PartitionListing)
        case committed
        case aborted(AbortCause)
        /// The request had no effect, and has to be sent again a little later.
        case wait
        /// The request had no effect, because its keys are in several partitions.
        case scattered
    }

    var answer: Answer

    static var done: Self { .plain(.done) }
    static var committed: Self { Self(answer: .committed) }
    static var wait: Self { Self(answer: .wait) }
    static var scattered: Self { Self(answer: .scattered) }
    static func plain(_ response: KeyValueResponse) -> Self { Self(answer: .plain(response)) }
    static func number(_ number: Int64) -> Self { .plain(.integer(number)) }
    static func list(_ value: StoredValue) -> Self { Self(answer: .list(value)) }
    static func page(_ page: Page) -> Self { Self(answer: .page(page)) }
    static func aborted(_ cause: AbortCause) -> Self { Self(answer: .aborted(cause)) }
}

extension DatabaseResponse: ClientResponse {
    public static func refusal(_ refusal: Refusal) -> Self { .plain(.refused(refusal)) }

    public var refusal: Refusal? {
        if case .plain(.refused(let refusal)) = answer { refusal } else { nil }
    }

    /// Bytes of the values that were read.
    public var valueBytes: Int {
        switch answer {
        case .plain(let response): response.valueBytes
        case .page(let page): page.items.reduce(0) { $0 + $1.key.count + $1.value.count }
        case .partitions(let listing): 64 * listing.entries.count
        default: 0
        }
    }

    /// Reads an answer; nil for anything else.
    public init?(_ value: RESPValue) {
        switch value {
        case .simple where value.isOK: self = .done
        case .simple("SCATTERED"): self = .scattered
        case .array(let parts) where parts.first == .simple("PAGE"):
            guard let page = Page(parts.dropFirst()) else { return nil }
            self = .page(page)
        case .array(let parts) where parts.first == .simple("PARTITIONS"):
            guard parts.count == 2, case .bulk(let text) = parts[1], let listing = PartitionListing(text.text) else {
                return nil
            }
            answer = .partitions(listing)
        case .simple, .array:
            switch StoreResponse(value) {
            case .value(let list)?: self = .list(list)
            case .committed?: self = .committed
            case .aborted(let cause)?: self = .aborted(cause)
            case .wait?: self = .wait
            default: return nil
            }
        default:
            guard let response = KeyValueResponse(value) else { return nil }
            self = .plain(response)
        }
    }

    public func encode(into writer: inout ByteWriter) {
        switch answer {
        case .plain(let response): response.encode(into: &writer)
        case .list(let list): StoreResponse.value(list).encode(into: &writer)
        case .committed: StoreResponse.committed.encode(into: &writer)
        case .aborted(let cause): StoreResponse.aborted(cause).encode(into: &writer)
        case .wait: StoreResponse.wait.encode(into: &writer)
        case .scattered: writer.writeSimple("SCATTERED")
        case .partitions(let listing):
            writer.writeArrayHeader(2)
            writer.writeSimple("PARTITIONS")
            writer.writeBulk(Bytes(listing.text))
        case .page(let page):
            writer.writeArrayHeader(2 + 2 * page.items.count)
            writer.writeSimple("PAGE")
            if let next = page.next { writer.writeBulk(next) } else { writer.writeNull() }
            for item in page.items {
                writer.writeBulk(item.key)
                writer.writeBulk(item.value)
            }
        }
    }
}

extension Page {
    fileprivate init?(_ parts: ArraySlice<RESPValue>) {
        guard parts.count % 2 == 1 else { return nil }
        if case .bulk(let key)? = parts.first { next = key } else if parts.first != .null { return nil }
        items.reserveCapacity(parts.count / 2)
        for place in stride(from: parts.startIndex + 1, to: parts.endIndex, by: 2) {
            guard case .bulk(let key) = parts[place], case .bulk(let value) = parts[place + 1] else { return nil }
            items.append(Item(key: key, value: value))
        }
    }
}

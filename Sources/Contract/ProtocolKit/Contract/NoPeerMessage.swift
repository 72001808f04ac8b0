import ByteCoding

/// The uninhabited message type of a node without peers. Decoding always fails.
public enum NoPeerMessage: WireCodable, Sendable {
    /// Appends nothing: there is no value to code.
    public func encode(into writer: inout ByteWriter) {}

    /// Always throws.
    public init(from reader: inout ByteReader) throws(WireError) {
        throw .invalid(what: "message: this node has no peers")
    }
}

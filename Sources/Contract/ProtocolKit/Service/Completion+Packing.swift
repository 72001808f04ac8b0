import ByteCoding

extension Completion {
    /// Writes how the operation ended; `result` writes an answer.
    @inlinable
    public func pack(into writer: inout ByteWriter, result: (Result, inout ByteWriter) -> Void) {
        switch self {
        case .answered(let answer):
            writer.write(UInt8(0))
            result(answer, &writer)
        case .failed(let error): writer.write(UInt8(1), error.rawValue)
        case .indeterminate(let error): writer.write(UInt8(2), error.rawValue)
        }
    }

    /// Reads what ``pack(into:result:)`` has written.
    @inlinable
    public init(
        packed reader: inout ByteReader, result: (inout ByteReader) throws(WireError) -> Result
    ) throws(WireError) {
        let tag = try reader.read(UInt8.self)
        guard tag != 0 else {
            self = .answered(try result(&reader))
            return
        }
        guard tag <= 2, let error = OperationError(rawValue: try reader.read()) else {
            throw .invalid(what: "completion")
        }
        self = tag == 1 ? .failed(error) : .indeterminate(error)
    }
}

import ByteCoding
import Harness
import KeyValue
import LoopbackRuntime
import ProtocolKit
import Verification

/// The protocol of `tiny_store.py`. A request is a letter, a key and a value; an answer is a letter and a value. Keys
/// and values follow their lengths, which have four bytes, little-endian.
struct TinyFormat: RequestFormat {
    func write(_ operation: KeyValueCommand, to output: inout ByteWriter) {
        let (letter, key, value): (Unicode.Scalar, Bytes, Bytes) =
            switch operation {
            case .get(let key): ("G", key, Bytes())
            case .put(let key, let value): ("P", key, value)
            case .delete(let key): ("D", key, Bytes())
            default: preconditionFailure("the system lists no other operation")
            }
        output.write(UInt8(ascii: letter))
        output.write(key)
        output.write(value)
    }

    func read(_ input: UnsafeRawBufferPointer) throws -> (completion: Completion<KeyValueResponse>, bytes: Int)? {
        guard input.count >= 5 else { return nil }
        guard "VNKYE".utf8.contains(input[0]) else { throw OperationError.malformedAnswer }
        let end = 5 + Int(UInt32(littleEndian: input.loadUnaligned(fromByteOffset: 1, as: UInt32.self)))
        guard input.count >= end else { return nil }
        switch Unicode.Scalar(input[0]) {
        case "V": return (.answered(.value(Bytes(Array(input[5..<end])))), end)
        case "N": return (.answered(.absent), end)
        case "K": return (.answered(.done), end)
        case "Y": return (.answered(.integer(end > 5 ? 1 : 0)), end)
        // The server refuses a request before it changes anything, so this one certainly had no effect.
        default: return (.failed(.rejected), end)
        }
    }
}

/// Describes the server to `coordbench`.
struct TinyStore: OutsideSystem {
    typealias ProvidedService = KeyValueService

    static let descriptor = SystemDescriptor(
        name: "tiny-store", family: .consensus, summary: "a dictionary in Python; needs connect: host:port",
        source: "the example in coordbench's documentation", defaultNodes: 1, nodeRange: 1...1)
    static let operationKinds = ["get", "put", "delete"]

    let promise = ConsistencyModel.linearizable

    init(options: VariantOptions) {}

    func makeDriver(_ settings: DriverSettings) -> PipelineDriver<TinyFormat> { PipelineDriver(TinyFormat(), settings) }
}

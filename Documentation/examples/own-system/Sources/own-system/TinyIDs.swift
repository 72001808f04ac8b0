import ByteCoding
import Harness
import LoopbackRuntime
import ProtocolKit

/// The IDs of `tiny_store.py`. A request is the letter I, and its answer has eight bytes, little-endian.
struct TinyIDs: OutsideSystem {
    typealias ProvidedService = IDService

    struct Format: RequestFormat {
        func write(_ operation: IDService.Operation, to output: inout ByteWriter) { output.write(UInt8(ascii: "I")) }

        func read(_ input: UnsafeRawBufferPointer) -> (completion: Completion<UInt64>, bytes: Int)? {
            input.count < 8 ? nil : (.answered(UInt64(littleEndian: input.loadUnaligned(as: UInt64.self))), 8)
        }
    }

    static let descriptor = SystemDescriptor(
        name: "tiny-ids", family: .consensus, summary: "a counter in Python; needs connect: host:port",
        source: "the example in coordbench's documentation", defaultNodes: 1, nodeRange: 1...1)

    let promise = IDService.Promise()

    init(options: VariantOptions) {}

    func makeDriver(_ settings: DriverSettings) -> PipelineDriver<Format> { PipelineDriver(Format(), settings) }
}

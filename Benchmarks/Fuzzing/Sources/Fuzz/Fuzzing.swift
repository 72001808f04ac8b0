import FuzzTargets
import Glibc

/// libFuzzer's driver, from the compiler's runtime library. It calls `test` repeatedly until an input fails.
@_silgen_name("LLVMFuzzerRunDriver")
private func runDriver(
    _ argumentCount: UnsafeMutablePointer<Int32>,
    _ arguments: UnsafeMutablePointer<UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>>,
    _ test: @convention(c) (UnsafePointer<UInt8>?, Int) -> Int32
) -> Int32

enum Fuzzing {
    private static let largestInput = 1 << 20
    /// The combined memory limit of libFuzzer and a parser.
    private static let memoryBytes = 512 << 20

    // A C function can't capture what it tests. libFuzzer calls it on the thread that `run` is called on, after these are set.
    nonisolated(unsafe) private static var target: FuzzTarget?
    nonisolated(unsafe) private static var memory: GuardedMemory?

    /// Writes a line to standard error.
    static func complain(_ text: String) {
        var line = text + "\n"
        _ = line.withUTF8 { write(STDERR_FILENO, $0.baseAddress, $0.count) }
    }

    /// Hands this process to libFuzzer; returns its status.
    static func run(_ chosen: FuzzTarget) -> Int32 {
        target = chosen
        memory = GuardedMemory(room: largestInput)
        GuardedMemory.limitAllocation(toFurtherBytes: memoryBytes)
        var count = CommandLine.argc
        var arguments = CommandLine.unsafeArgv
        return runDriver(&count, &arguments) { start, count in
            guard let target = Fuzzing.target, let memory = Fuzzing.memory, count <= Fuzzing.largestInput else {
                return -1
            }
            do throws(FuzzFailure) {
                // Keep inputs that don't parse too: mutating them can produce valid ones.
                _ = try target.run(UnsafeRawBufferPointer(start: start, count: count), in: memory)
            } catch {
                Fuzzing.complain("\(target.name): \(error)")
                abort()
            }
            return 0
        }
    }
}

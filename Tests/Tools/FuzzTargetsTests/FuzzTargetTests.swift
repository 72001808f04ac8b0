import Foundation
import FuzzTargets
import Measurement
import ProtocolKit
import Testing
import Tier

@Suite("Fuzz targets")
struct FuzzTargetTests {
    /// The number of mutated inputs per target; `COORDBENCH_FUZZ_INPUTS` overrides it.
    static var changes: Int {
        ProcessInfo.processInfo.environment["COORDBENCH_FUZZ_INPUTS"].flatMap { Int($0) } ?? 200
    }

    @Test("no reader traps, reads beyond its input, takes too long or changes a value, whatever the bytes are", .slow)
    func shortForm() async throws {
        await #expect(processExitsWith: .success) {
            try ShortFuzz(changes: FuzzTargetTests.changes).run(FuzzTarget.all)
        }
        let folder = ShortFuzz.folder(of: getpid())
        for file in try FileManager.default.contentsOfDirectory(at: folder, includingPropertiesForKeys: nil) {
            let input = try Data(contentsOf: file).base64EncodedString()
            Issue.record("\(file.lastPathComponent) ended the process with this input, in base64: \(input)")
        }
        try FileManager.default.removeItem(at: folder)
    }

    @Test("a reader that looks one byte beyond its input ends the process")
    func readingBeyond() async {
        await #expect(processExitsWith: .signal(SIGSEGV)) {
            let target = FuzzTarget("test") { region throws(FuzzFailure) in
                guard let start = region.baseAddress else { return false }
                return start.load(fromByteOffset: region.count, as: UInt8.self) < 255
            }
            _ = try [UInt8](repeating: 1, count: 3).withUnsafeBytes { try target.run($0, in: GuardedMemory(room: 10)) }
        }
    }

    @Test("a reader that trusts a huge length field ends the process")
    func allocatingTooMuch() async {
        await #expect(processExitsWith: .failure) {
            GuardedMemory.limitAllocation(toFurtherBytes: 64 << 20)
            var bytes: [UInt8] = []
            bytes.reserveCapacity(1 << 30)
            bytes.append(1)
            print(bytes.count)
        }
    }

    @Test("a reader that takes too long is reported")
    func takingTooLong() {
        let target = FuzzTarget("test") { region throws(FuzzFailure) in
            let start = MonotonicClock.threadCPU()
            while MonotonicClock.threadCPU() - start < .milliseconds(5) {}
            return true
        }
        #expect(throws: FuzzFailure.self) {
            try [UInt8](repeating: 1, count: 3).withUnsafeBytes {
                try target.run($0, in: GuardedMemory(room: 10), limit: .milliseconds(1))
            }
        }
    }

    @Test("names are different, and every folder of the corpus belongs to a target")
    func names() throws {
        let names = FuzzTarget.all.map(\.name)
        #expect(Set(names).count == names.count)
        let files = try #require(FileManager.default.subpaths(atPath: Corpus.folder.path))
        let folders = Set(files.map { $0.split(separator: "/").prefix(2) }.filter { $0.count == 2 })
        #expect(folders.map { $0.joined(separator: "/") }.filter { !names.contains($0) } == [])
    }
}

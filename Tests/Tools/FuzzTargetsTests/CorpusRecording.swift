import ByteCoding
import Foundation
import FuzzTargets
import Harness
import Systems
import Testing

@Suite("Recording the corpus")
struct CorpusRecording {
    private static var isWanted: Bool { ProcessInfo.processInfo.environment["COORDBENCH_UPDATE_CORPUS"] == "1" }

    @Test("the corpus is regenerated from the program's own output", .enabled(if: isWanted))
    func record() throws {
        var protocols = ProtocolSeeds()
        ClusterFamilies.register(in: &protocols)
        var inputs = try protocols.inputs.merging(WrittenSeeds.all()) { first, _ in first }
        for (name, records) in protocols.inputs where name.hasPrefix("disk/records/") {
            inputs[name.replacing("records", with: "segment")] = try records.withUnsafeBytes {
                try SpelledDisk.segment($0)
            }
        }
        let memory = GuardedMemory(room: 1 << 18)
        for target in FuzzTarget.all {
            for (name, bytes) in inputs where name.hasPrefix(target.name + "/") {
                // A disk written with other options may be invalid for the default system.
                guard try bytes.withUnsafeBytes({ try target.run($0, in: memory) }) else { continue }
                try write(bytes, to: name)
            }
        }
    }

    private func write(_ bytes: Bytes, to name: String) throws {
        let file = Corpus.folder.appending(path: name)
        try FileManager.default.createDirectory(at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(bytes.array).write(to: file)
    }
}

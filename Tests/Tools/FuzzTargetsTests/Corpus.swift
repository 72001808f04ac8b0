import Foundation
import FuzzTargets

/// The committed inputs, a folder for each target. Those that a fuzzer found are called `found-...`; all others are values
/// that the target reads.
enum Corpus {
    static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "Corpus")

    struct Input {
        let name: String
        let bytes: [UInt8]

        /// Whether the target must accept the input.
        var isValue: Bool { !name.hasPrefix("found-") }
    }

    /// The inputs of a target, in order of their names; none where it has no folder.
    static func inputs(of target: FuzzTarget) throws -> [Input] {
        let place = folder.appending(path: target.name)
        guard FileManager.default.fileExists(atPath: place.path) else { return [] }
        return try FileManager.default.contentsOfDirectory(atPath: place.path).sorted().map { name in
            Input(name: name, bytes: Array(try Data(contentsOf: place.appending(path: name))))
        }
    }
}

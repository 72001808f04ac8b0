import Foundation

/// A private temporary folder, which is removed with its last reference.
final class ScratchSpace {
    let path: String

    init() throws(BuildError) {
        let parent = URL(fileURLWithPath: NSTemporaryDirectory()).path
        var name = Array("\(parent)/coordbench-build-XXXXXX".utf8CString)
        guard mkdtemp(&name) != nil else { throw .cannotKeep(path: parent, reason: String(cString: strerror(errno))) }
        path = String(decoding: name.dropLast().map(UInt8.init(bitPattern:)), as: UTF8.self)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }
}

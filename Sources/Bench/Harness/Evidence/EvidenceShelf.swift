import Glibc
import Records
import Synchronization

/// The folders in which the evidence of a command's trials waits until their records are saved.
package final class EvidenceShelf: Sendable {
    private let folder: String
    private let capacity: Int
    private let roomForDoubts: Int
    private let used = Atomic(0)

    /// - Parameters:
    ///   - capacity: the most trials whose evidence is kept.
    ///   - roomForDoubts: how many of the first places may go to trials that only couldn't be proved correct.
    package init(in dataFolder: String, capacity: Int = 5, roomForDoubts: Int = 0) {
        // A later run removes a folder with such a name if this process is killed.
        folder = "\(dataFolder)/trial-evidence-\(getpid())"
        self.capacity = capacity
        self.roomForDoubts = roomForDoubts
    }

    var takesDoubts: Bool { used.load(ordering: .relaxed) < roomForDoubts }

    /// Nil if the shelf is full.
    func newPath() -> String? {
        let number = used.add(1, ordering: .relaxed).newValue
        return number <= capacity ? "\(folder)/\(number)" : nil
    }

    func remove() { FileTree.remove(folder) }
}

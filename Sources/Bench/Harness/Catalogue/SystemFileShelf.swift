import InputFiles
import Synchronization
import SystemFiles

/// The system files that a command has named. Each is read once, so that an edit doesn't change a run.
package final class SystemFileShelf: Sendable {
    private let describe: @Sendable (SystemFile) throws(ScenarioError) -> OutsideEntry
    private let entries = Mutex<[String: CatalogueEntry]>([:])

    /// - Parameter describe: gives a file its deployment and its driver.
    package init(describe: @escaping @Sendable (SystemFile) throws(ScenarioError) -> OutsideEntry) {
        self.describe = describe
    }

    /// - Parameter taken: the names that a file can't have.
    func entry(at source: String, taken: [String]) throws(ScenarioError) -> CatalogueEntry {
        if let known = entries.withLock({ $0[source] }) { return known }
        let file = try SystemFile.read(source)
        guard !taken.contains(file.name.lowercased()) else {
            throw ScenarioError(
                "coordbench has a system '\(file.name)' of its own; write another name, such as system: my-\(file.name)",
                at: file.namePlace)
        }
        var entry = CatalogueEntry(try describe(file))
        entry.file = source
        entries.withLock { $0[source] = entry }
        return entry
    }

    /// The one file so far whose system has this name.
    func entry(named name: String) -> CatalogueEntry? {
        let all = entries.withLock { $0.values.filter { $0.descriptor.name == name } }
        return all.count == 1 ? all[0] : nil
    }
}

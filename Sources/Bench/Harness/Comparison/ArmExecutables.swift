import Builds
import Records

/// The programs that the nodes of A, B and the control are started from.
///
/// Two builds are copied first, A twice, under paths of equal length. So the sides differ in their code only, the
/// control shows the effect of a copy's place on the disk, and a rebuild in the meantime doesn't change the comparison.
/// A single build for all sides is used where it is.
struct ArmExecutables {
    private let paths: [PairedPlace.Arm: String]
    private let folder: String?

    /// - Throws: ``BuildError`` if a build can't be copied.
    init(_ design: PairedDesign, under dataFolder: String) throws {
        guard design.comparesBuilds else {
            paths = Dictionary(uniqueKeysWithValues: PairedPlace.Arm.allCases.map { ($0, design.a.executable) })
            folder = nil
            return
        }
        let folder = "\(dataFolder)/builds"
        var copies: [PairedPlace.Arm: String] = [:]
        do {
            for (arm, name) in [(PairedPlace.Arm.a, "1"), (.b, "2"), (.control, "3")] {
                let path = "\(folder)/\(name)/coordbench"
                try AtomicFile.makeFolder("\(folder)/\(name)")
                try BuildWorkshop.copy(design.side(of: arm).executable, to: path)
                copies[arm] = path
            }
        } catch {
            FileTree.remove(folder)
            throw error
        }
        paths = copies
        self.folder = folder
    }

    func path(of arm: PairedPlace.Arm) -> String { paths[arm] ?? "" }

    func remove() {
        if let folder { FileTree.remove(folder) }
    }
}

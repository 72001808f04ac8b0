import FileSystem
import Harness

extension SystemCatalogue {
    /// Adds the file system. The runtimes are compiled for it here.
    package mutating func addFileSystem() { registerFileSystem(&self) }
}

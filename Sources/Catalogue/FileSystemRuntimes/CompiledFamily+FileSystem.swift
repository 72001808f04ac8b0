import FileSystem
import LoadGeneration

extension CompiledFamily {
    /// Adds the file system. The runtimes are compiled for them here.
    @inline(never)
    package mutating func addFileSystem() { registerFileSystem(&self) }
}

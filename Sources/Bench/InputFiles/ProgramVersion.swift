/// The program's version, in records and `--version`.
package enum ProgramVersion {
    package static let current = "0.1.0"
}

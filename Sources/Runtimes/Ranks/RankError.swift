/// The ranks of a job can't be started, reached or used.
package struct RankError: Error, CustomStringConvertible {
    /// The cause, and what to do about it.
    package let description: String

    package init(_ description: String) { self.description = description }
}

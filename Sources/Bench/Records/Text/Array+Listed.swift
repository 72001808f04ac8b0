extension [String] {
    /// The elements as a list in prose: `a, b and c`.
    package func listed(_ conjunction: String = "and") -> String {
        count < 2 ? joined() : "\(dropLast().joined(separator: ", ")) \(conjunction) \(self[count - 1])"
    }
}

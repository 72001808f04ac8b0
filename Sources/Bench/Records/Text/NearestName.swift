/// Finds the name that was probably meant by a misspelt one.
package enum NearestName {
    /// How many insertions, deletions and replacements of one character turn one text into the other (Levenshtein
    /// 1966).
    ///
    /// - Complexity: O(*n* · *m*) for texts of *n* and *m* characters.
    package static func distance(_ left: String, _ right: String) -> Int {
        let left = Array(left)
        let right = Array(right)
        var row = Array(0...right.count)
        for (i, character) in left.enumerated() {
            var diagonal = row[0]
            row[0] = i + 1
            for (j, other) in right.enumerated() {
                let replaced = diagonal + (character == other ? 0 : 1)
                diagonal = row[j + 1]
                row[j + 1] = min(replaced, row[j] + 1, diagonal + 1)
            }
        }
        return row[right.count]
    }

    /// Returns up to three similar names, nearest first.
    ///
    /// A name is similar if its edit distance is at most two or a third of its length, or if one text is a prefix of
    /// the other.
    package static func candidates(for text: String, among names: [String]) -> [String] {
        guard !text.isEmpty else { return [] }
        let asked = String(text.lowercased().prefix(64))
        let ranked = names.enumerated().compactMap { position, name -> (distance: Int, position: Int, name: String)? in
            let distance = distance(asked, name.lowercased())
            let isPrefix = asked.count >= 2 && (name.hasPrefix(asked) || asked.hasPrefix(name))
            guard isPrefix || distance <= max(2, name.count / 3), distance < max(asked.count, name.count) else {
                return nil
            }
            return (distance, position, name)
        }
        return ranked.sorted { ($0.distance, $0.position) < ($1.distance, $1.position) }.prefix(3).map(\.name)
    }

    /// The most similar name, or nil if none is similar.
    package static func of(_ text: String, among names: some Sequence<String>) -> String? {
        candidates(for: text, among: Array(names)).first
    }

    /// The end of a sentence about an unknown name: `; did you mean 'raft'?`, or a full stop if no name is near.
    package static func question(for text: String, among names: [String]) -> String {
        let near = candidates(for: text, among: names).map { "'\($0)'" }
        return near.isEmpty ? "." : "; did you mean \(near.listed("or"))?"
    }
}

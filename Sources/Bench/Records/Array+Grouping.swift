extension Array {
    /// Groups the elements by key, with the groups in order of first appearance.
    package func orderedGroups<GroupKey: Hashable>(
        by key: (Element) -> GroupKey
    ) -> [(key: GroupKey, members: [Element])] {
        let groups = Dictionary(grouping: self, by: key)
        return map(key).uniqued().map { (key: $0, members: groups[$0] ?? []) }
    }
}

extension Array where Element: Hashable {
    /// Removes duplicates, keeping the first occurrence of each element.
    package func uniqued() -> [Element] {
        var seen: Set<Element> = []
        return filter { seen.insert($0).inserted }
    }
}

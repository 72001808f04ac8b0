import ProtocolKit

extension KeyValueSource: KeyReadingSource {
    package static func furtherReads(of written: () -> Set<Int64>?, most: Int, options: WorkloadOptions)
        -> [KeyValueCommand]
    {
        guard options.keyCount > visitedKeys else { return [] }
        let unread = visitedKeys..<options.keyCount
        let read = { KeyValueCommand.get(key: KeyValueNaming.key($0, $1, prefix: options.prefixBytes)) }
        guard let places = written()?.sorted().map({ KeyValueNaming.place(of: UInt32($0)) }) else {
            let numbers = unread.evenSample(of: most)
            return KeyValueLayout.of(options).spaces.flatMap { space in numbers.map { read(space, $0) } }
        }
        return KeyValueNaming.Space.allCases.flatMap { space in
            let own = places.filter { $0.space == space && unread.contains($0.number) }
            return own.evenSample(of: most).map { read(space, $0.number) }
        }
    }
}

extension LeanSource: KeyReadingSource {
    package static func furtherReads(of written: () -> Set<Int64>?, most: Int, options: WorkloadOptions)
        -> [LeanCommand]
    {
        KeyValueSource.furtherReads(of: written, most: most, options: options).map(LeanCommand.init)
    }
}

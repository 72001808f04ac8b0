import ProtocolKit
import Records

// What a load puts on running servers.
extension PlannedTrial {
    /// The kinds of operation of all clients.
    package var allKinds: Set<String> { Set(workload.mix.kinds + (population ?? []).flatMap(\.mix.kinds)) }

    /// Whether values grow for as long as the load runs.
    package var growsWithoutBound: Bool { !allKinds.isDisjoint(with: profile.growingKinds ?? []) }

    /// The most keys that the load writes. Counters and lists have keys of their own.
    package var mostKeys: Int { workload.keyCount * (1 + allKinds.intersection(profile.kindsWithOwnKeys ?? []).count) }

    /// The memory that one server needs for the load's keys, without appended values.
    package var dataBytes: Double { storedBytes + 100 * Double(mostKeys - workload.keyCount) }

    /// The pattern of the prefix that each run of the trial draws.
    package var prefixPattern: String {
        (workload.keyPrefix ?? NamePrefix.usual) + String(repeating: "?", count: RunPrefix.tagLength) + ":"
    }

    /// The number and the size of the load's keys: `up to 1000 keys under coordbench:????????:, about 356 kB`.
    package func dataText(unit: String = "keys", under place: String? = nil) -> String {
        "up to \(mostKeys) \(unit) \(place ?? "under \(prefixPattern)"), about \(Quantity.describe(bytes: dataBytes))"
            + (growsWithoutBound ? " and all that is appended" : "")
    }
}

extension PlannedTrial {
    /// The keys that a load which reads writes before it begins.
    package static let loadedKeys = 1000
    /// The bytes that a store needs for a key besides its value: the name and the entry of its table.
    private static let bytesOfKey = 100.0

    package var valueBytes: ClosedRange<Int> {
        switch workload.valueSize {
        case .fixed(let bytes): bytes...bytes
        case .uniform(let range): range
        }
    }

    package var meanValueBytes: Double { Double(valueBytes.lowerBound + valueBytes.upperBound) / 2 }

    /// The memory that one server needs for all keys that the load may write.
    package var storedBytes: Double {
        let seconds = Double(warmUpNanoseconds + windowNanoseconds) / 1e9
        let arrivals = search == nil ? offeredPerSecond.map { $0 * seconds + Double(Self.loadedKeys) } : nil
        let value = TrialSetting.valueSize.matters(to: self) ? meanValueBytes : 0
        return min(Double(workload.keyCount), arrivals ?? .infinity) * (value + Self.bytesOfKey)
    }

}

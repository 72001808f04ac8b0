import ProtocolKit
import UserText

extension TrialSetting {
    /// The settings that make a trial's surroundings.
    package static let ofSurroundings: [TrialSetting] = [
        .rtt, .jitter, .bandwidth, .regionMatrix, .syncLatency, .diskBandwidth, .capacity,
    ]

    /// The table's entries for the runtime, the surroundings and retries.
    var emulation: SettingFacts {
        switch self {
        case .runtime:
            optional(
                "Where nodes run: on sockets, or in the simulator, whose virtual time has no processors.",
                usual: "sockets", example: "sockets, simulator"
            ) { $0.runsInSimulator ? "simulator" : nil }
        case .rtt:
            optional("A round trip that is added to every link, of nodes and of clients.", example: "1ms, 80ms") {
                $0.roundTripNanoseconds.map(DurationText.write)
            }
        case .jitter:
            optional("Each message takes up to this much longer, at random.", example: "500us, 10ms") {
                $0.jitterNanoseconds.map(DurationText.write)
            }
        case .bandwidth:
            optional("The bandwidth of each link between nodes, such as 10MB/s or 1Gbit/s.", example: "10MB/s, 1Gbit/s")
            {
                $0.linkBytesPerSecond.map(Quantity.text(bytesPerSecond:))
            }
        case .regionMatrix:
            optional(
                "Spread nodes and clients over regions: three-regions, five-regions, or a file with round trips.",
                example: "lan, three-regions, five-regions"
            ) { $0.regions?.name }
        case .syncLatency:
            optional(
                "A time that is added to every sync (5ms), to a share of them (2s@1%), or both (5ms+2s@1%).",
                example: "5ms, 2s@1%, 5ms+2s@1%"
            ) { $0.syncLatency?.description }
        case .diskBandwidth:
            optional("The rate at which a sync writes its data, such as 100MB/s.", example: "100MB/s, 1GB/s") {
                $0.diskBytesPerSecond.map(Quantity.text(bytesPerSecond:))
            }
        case .capacity:
            optional(
                "The requests that a node serves in a second. With 300+shed:200ms it refuses those that would wait "
                    + "longer.", example: "300, 300+shed:200ms"
            ) { $0.capacity?.description }
        default:
            optional(
                "What users do when an operation fails: none, immediate:1, exponential:3, budget:10%, breaker:50% or "
                    + "hedge:10ms. Only reads, and operations that had no effect, are repeated.", usual: "none",
                example: "none, immediate:1, exponential:3, budget:10%"
            ) { $0.retry?.description }
        }
    }

    /// A setting that most trials don't have.
    private func optional(
        _ help: String, usual: String? = nil, example: String, _ text: @escaping @Sendable (PlannedTrial) -> String?
    ) -> SettingFacts {
        SettingFacts(
            help: help, usual: usual, example: example, isLoad: true, values: { text($0).map { [$0] } ?? [] },
            cell: { [rawValue] in text($0).map { ["\(rawValue) \($0)"] } ?? [] })
    }
}

extension Quantity {
    /// `10MB/s`, `64KiB`, `1Gbit/s` or `100Mbps` as bytes a second.
    package static func bytesPerSecond(_ text: String) -> UInt64? {
        let amount = text.lowercased().hasSuffix("/s") ? String(text.dropLast(2)) : text
        // In `Mb` and `Mbps` the small letter stands for bits.
        let bits = ["bit", "bps", "b"].first(where: amount.hasSuffix)
        return bytes(String(amount.dropLast(bits?.count ?? 0))).map { UInt64($0) / (bits == nil ? 1 : 8) }
    }

    /// The two readings of a bandwidth such as `100mb/s`, whose small letters don't tell bits from bytes.
    package static func bitsOrBytes(in text: String) -> TwoReadings? {
        let amount = text.lowercased().hasSuffix("/s") ? String(text.dropLast(2)) : text
        guard let (_, unit) = TypedNumber.split(amount), unit.hasSuffix("b"), unit == unit.lowercased(),
            bytes(inUnit: unit) != nil
        else { return nil }
        let prefix = unit == "kb" ? "k" : unit.dropLast().prefix(1).uppercased() + unit.dropLast().dropFirst()
        let stem = amount.trimmed.dropLast(unit.count) + prefix
        return TwoReadings(text, ("bytes", "\(stem)B/s"), ("bits", "\(stem)bit/s"))
    }

    /// A bandwidth as ``bytesPerSecond(_:)`` reads it back exactly.
    package static func text(bytesPerSecond rate: UInt64) -> String {
        let units: [(name: String, size: UInt64)] = [("GB", 1_000_000_000), ("MB", 1_000_000), ("kB", 1_000)]
        let unit = units.first { rate >= $0.size && rate % $0.size == 0 } ?? ("B", 1)
        return "\(rate / unit.size)\(unit.name)/s"
    }
}

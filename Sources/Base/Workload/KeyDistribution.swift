import UserText

/// Which keys a client asks for.
///
/// Each has a text form, the same on the command line, in a scenario and in a record.
public enum KeyDistribution: Hashable, Sendable {
    /// `uniform`: every key equally likely.
    case uniform
    /// `zipfian:0.99`: key frequencies fall as rank⁻ᶿ, as in YCSB. By default the popular keys are spread over the key
    /// space, as in YCSB's `ScrambledZipfianGenerator`. With `zipfian:0.99,ranked`, key 0 is the most popular.
    case zipfian(theta: Double, scrambled: Bool)
    /// `hotspot:0.2,0.8`: the first 0.2 of the keys get 0.8 of the operations (YCSB's `HotspotIntegerGenerator`).
    case hotspot(fraction: Double, share: Double)
    /// `latest:0.99`: zipfian counted backwards from the newest key (YCSB's `SkewedLatestGenerator`).
    case latest(theta: Double)
    /// `sequential`: cycles through the keys in order. Multiple clients divide the keys among themselves.
    case sequential
    /// `single`: every operation uses the same key.
    case single
    /// `conflict:10`: 10 % of operations use one shared key, the rest a key private to the client (Ailijiang, Charapko,
    /// Demirbas, "Dissecting the performance of strongly-consistent replication protocols", SIGMOD 2019, section 3.2).
    case conflict(percent: Double)

    /// YCSB's exponent.
    public static let defaultTheta = 0.99

    /// The text forms, for messages and help.
    public static let validForms = [
        "uniform", "zipfian:0.99", "zipfian:0.99,ranked", "hotspot:0.2,0.8", "latest:0.99", "sequential", "single",
        "conflict:10",
    ]

    /// Reads a text form. A name without parameters takes YCSB's defaults (`zipfian`, `latest`: 0.99; `hotspot`:
    /// 0.2,0.8).
    ///
    /// Throws `WorkloadError.unreadable` with the valid forms.
    public init(parsing text: String) throws(WorkloadError) {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        let arguments =
            parts.count == 2 ? parts[1].split(separator: ",", omittingEmptySubsequences: false).map(\.trimmed) : []
        guard let made = try Self.make(name: parts[0].trimmed.lowercased(), arguments: arguments, text: text) else {
            throw Self.unreadable(text, "no such key distribution")
        }
        self = made
    }

    private static func make(
        name: String, arguments: [String], text: String
    ) throws(WorkloadError) -> KeyDistribution? {
        func number(_ index: Int, default fallback: Double?, _ valid: (Double) -> Bool, _ rule: String)
            throws(WorkloadError) -> Double
        {
            guard index < arguments.count else {
                guard let fallback else { throw unreadable(text, "a number is missing (\(rule))") }
                return fallback
            }
            guard let value = Double(arguments[index]), valid(value) else {
                throw unreadable(text, "'\(arguments[index])' is not \(rule)")
            }
            return value
        }
        func atMost(_ count: Int) throws(WorkloadError) {
            if arguments.count > count { throw unreadable(text, "too many parameters") }
        }
        let open = { (x: Double) in x > 0 && x < 1 }
        switch name {
        case "uniform", "sequential", "single":
            try atMost(0)
            return name == "uniform" ? .uniform : name == "single" ? .single : .sequential
        case "zipfian", "zipf":
            try atMost(2)
            if arguments.count == 2, arguments[1] != "ranked" {
                throw unreadable(text, "'\(arguments[1])' is not 'ranked'")
            }
            let theta = try number(0, default: defaultTheta, open, "an exponent between 0 and 1")
            return .zipfian(theta: theta, scrambled: arguments.count < 2)
        case "latest":
            try atMost(1)
            return .latest(theta: try number(0, default: defaultTheta, open, "an exponent between 0 and 1"))
        case "hotspot":
            try atMost(2)
            return .hotspot(
                fraction: try number(0, default: 0.2, { $0 > 0 && $0 <= 1 }, "a fraction of the keys in (0, 1]"),
                share: try number(
                    1, default: arguments.isEmpty ? 0.8 : nil, { $0 >= 0 && $0 <= 1 },
                    "a share of the operations in [0, 1]"))
        case "conflict":
            try atMost(1)
            return .conflict(percent: try number(0, default: nil, { $0 >= 0 && $0 <= 100 }, "a percentage 0 to 100"))
        default:
            return nil
        }
    }

    private static func unreadable(_ text: String, _ reason: String) -> WorkloadError {
        .unreadable(subject: "key distribution", text: text, reason: reason, validForms: validForms)
    }
}

extension KeyDistribution: TextForm {
    /// The text form; reading it gives the same distribution.
    public var description: String {
        switch self {
        case .uniform: "uniform"
        case .zipfian(let theta, true): "zipfian:\(plainText(theta))"
        case .zipfian(let theta, false): "zipfian:\(plainText(theta)),ranked"
        case .hotspot(let fraction, let share): "hotspot:\(plainText(fraction)),\(plainText(share))"
        case .latest(let theta): "latest:\(plainText(theta))"
        case .sequential: "sequential"
        case .single: "single"
        case .conflict(let percent): "conflict:\(plainText(percent))"
        }
    }
}

import ProtocolKit
import UserText
import Workload

/// Parses the values of one setting. Its errors give the valid range and an example.
package struct FieldReader {
    /// Why a text was refused, without its source location.
    package struct Refusal: Error {
        package let reason: String
        /// The file that the text names, if any.
        package let file: String?

        package init(_ reason: String, file: String? = nil) { (self.reason, self.file) = (reason, file) }
    }

    package typealias Reading<Value> = (String) throws(Refusal) -> Value

    let field: TrialSetting
    /// Finds a region matrix by its name or path. The matrices belong to the simulator, which records don't link.
    let regions: Reading<RegionTable?>

    package init(field: TrialSetting, regions: @escaping Reading<RegionTable?>) {
        (self.field, self.regions) = (field, regions)
    }

    func refuse(_ text: String, _ wanted: String) -> Refusal {
        Refusal("\(field.name) can't be '\(text)': \(wanted); for example \(field.example)")
    }

    /// Runs a parser and converts its error to a refusal.
    private func refusing<Value>(_ parse: () throws -> Value) throws(Refusal) -> Value {
        do {
            return try parse()
        } catch {
            throw Refusal("\(error)")
        }
    }

    func count(_ range: ClosedRange<Int>) -> Reading<Int> {
        { text throws(Refusal) in
            guard let value = Quantity.count(text), range.contains(value) else {
                throw refuse(text, "a whole number from \(range.lowerBound) to \(range.upperBound) is needed")
            }
            return value
        }
    }

    func duration(_ range: ClosedRange<UInt64>) -> Reading<UInt64> {
        { text throws(Refusal) in
            guard let value = Quantity.duration(text) else {
                throw refuse(text, "a number with a unit (ns, us, ms, s, m, h) is needed")
            }
            guard range.contains(value) else {
                let (low, high) = (range.lowerBound, range.upperBound)
                throw refuse(
                    text, "from \(Quantity.describe(nanoseconds: low)) to \(Quantity.describe(nanoseconds: high))")
            }
            return value
        }
    }

    func rate(_ text: String) throws(Refusal) -> Double {
        guard let value = Quantity.rate(text), value <= 10_000_000 else {
            throw refuse(text, "operations per second are needed, above 0 and at most 10M")
        }
        return value
    }

    /// An arrival process: a word, the size of a burst, or a trace's file.
    func arrival(_ text: String) throws(Refusal) -> ArrivalLaw {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false).map(String.init)
        switch (parts[0].lowercased(), parts.count) {
        case ("closed", 1): return .closed
        case ("constant", 1): return .constant
        case ("poisson", 1): return .poisson
        case ("burst", 2):
            guard let size = Quantity.count(parts[1]), (1...1_000_000).contains(size) else {
                throw refuse(text, "a burst has from 1 to 1M operations")
            }
            return .burst(size)
        case ("trace", 2):
            guard !parts[1].isEmpty else { throw refuse(text, "a trace has a file") }
            return .trace(parts[1])
        default:
            let valid = ["closed", "constant", "poisson", "burst:100", "trace:FILE"]
            throw Refusal(
                "arrival can't be '\(text)'\(NearestName.question(for: parts[0], among: valid)) "
                    + "Valid: \(valid.joined(separator: ", "))")
        }
    }

    func think(_ text: String) throws(Refusal) -> ThinkTime {
        try refusing { try ThinkTime(parsing: text, duration: Quantity.duration) }
    }

    func objective(_ text: String) throws(Refusal) -> SaturationObjective {
        try refusing { try SaturationObjective(parsing: text) }
    }

    /// A share, `0.05` or `5%`.
    func tolerance(_ text: String) throws(Refusal) -> Double {
        let isPercent = text.hasSuffix("%")
        guard let number = Double(isPercent ? text.dropLast().trimmed : text),
            case let share = isPercent ? number / 100 : number, share >= 0.001, share <= 1
        else { throw refuse(text, "a share from 0.1% to 100% is needed") }
        return share
    }

    func word<Word: RawRepresentable & CaseIterable>(_ text: String) throws(Refusal) -> Word
    where Word.RawValue == String {
        guard let word = Word(rawValue: text.lowercased()) else {
            let valid = Word.allCases.map(\.rawValue)
            throw Refusal(
                "\(field.name) can't be '\(text)'\(NearestName.question(for: text, among: valid)) "
                    + "Valid: \(valid.joined(separator: ", "))")
        }
        return word
    }

    func toggle(_ text: String) throws(Refusal) -> Bool {
        switch text.lowercased() {
        case "on", "true", "yes": return true
        case "off", "false", "no": return false
        default: throw refuse(text, "on or off is needed")
        }
    }

    func seed(_ text: String) throws(Refusal) -> UInt64 {
        guard let value = UInt64(text), value < UInt64(Int64.max) else {
            throw refuse(text, "a whole number below 2^63 is needed")
        }
        return value
    }

    func variant(_ text: String) throws(Refusal) -> Variant {
        try refusing { try Variant(parsing: text) }
    }

    /// Checks only the syntax, since the valid names depend on the system.
    func mix(_ text: String) throws(Refusal) -> String {
        _ = try refusing { try OperationMix(parsing: text) }
        return text
    }

    func size(_ text: String) throws(Refusal) -> SizeDistribution {
        var parts: [String] = []
        for part in text.split(separator: "..", omittingEmptySubsequences: false) {
            guard let bytes = Quantity.bytes(String(part)) else {
                throw refuse(text, "a number of bytes or a range of two is needed")
            }
            guard bytes <= SizeDistribution.largestSize else {
                throw refuse(text, "at most \(SizeDistribution.largestSize >> 20) MiB are possible")
            }
            parts.append("\(bytes)")
        }
        return try refusing { try SizeDistribution(parsing: parts.joined(separator: "..")) }
    }

    func workload<Value>(_ parse: @escaping (String) throws(WorkloadError) -> Value) -> Reading<Value> {
        { text throws(Refusal) in try refusing { try parse(text) } }
    }

    func transaction(_ text: String) throws(Refusal) -> TransactionShape? {
        try refusing { try TransactionShape(parsing: text) }
    }

    /// A time after the window's start and a fault.
    func fault(_ text: String) throws(Refusal) -> TimedFault {
        do throws(FaultTextError) {
            return try TimedFault(parsing: text)
        } catch {
            let isCommand = text.split(separator: " ").prefix(2).contains { ["run", "run:"].contains($0) }
            guard isCommand else { throw Refusal("\(error)") }
            throw Refusal("'\(text)' isn't a fault: a command needs a time and a colon, as in '10s run: COMMAND'")
        }
    }

    /// A command that examines servers. A switch's words would be commands that examine nothing.
    func healthCheck(_ text: String) throws(Refusal) -> String {
        guard !text.allSatisfy(\.isWhitespace), (try? toggle(text)) == nil else {
            throw refuse(text, "a command is needed that succeeds only while all servers are healthy")
        }
        return text
    }

    /// Nil for the default.
    func drillEvidence(_ text: String) throws(Refusal) -> DrillEvidence? {
        try word(text) == DrillEvidence.exitCode ? .exitCode : nil
    }

    /// A key prefix, restricted to characters that are safe in any shell and client.
    func keyPrefix(_ text: String) throws(Refusal) -> String {
        let isPlain = text.utf8.allSatisfy { byte in
            let character = Character(Unicode.Scalar(byte))
            return character.isASCII && (character.isLetter || character.isNumber || ":._-/{}".contains(character))
        }
        guard isPlain, (1...64).contains(text.utf8.count) else {
            throw refuse(text, "1 to 64 letters, digits and :._-/{} are needed")
        }
        return text
    }
}

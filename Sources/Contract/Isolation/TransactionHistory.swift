import Verification

/// Transactions on lists and registers, as their clients saw them. Every value is written to its key at most once.
///
/// All reads of a list should be prefixes of one another. So only the longest list of each key is kept, and a read is
/// stored as a length. A transaction is added as its steps, followed by ``end(_:process:invoked:returned:name:)``.
/// Reads are added only for transactions that committed.
package struct TransactionHistory: Sendable {
    package enum Outcome: Sendable {
        case committed, aborted
        /// The client got no answer. The transaction counts as committed if one of its writes was read.
        case unknown
    }

    package struct Transaction: Sendable {
        package var steps: Range<Int>
        package var outcome: Outcome
        var process: Int64
        var invoked: UInt64
        package var returned: UInt64
        /// The number by which messages name it.
        var name: Int
    }

    package struct Step: Sendable {
        package enum Kind: Sendable {
            case append, write
            /// The value is the length of the list.
            case readList
            /// A read of a list that contradicts an earlier one. The value is its place in `strayReads`, or -1.
            case readStray
            case readValue
            /// A read of a register that was never written.
            case readNothing
        }

        package var kind: Kind
        /// The key's place in ``TransactionHistory/keys``.
        package var key: Int32
        package var value: Int64

        package var isWriting: Bool { kind == .append || kind == .write }
    }

    struct StrayRead: Sendable {
        /// The number of elements that the answer left out at the front.
        var omitted: Int
        var elements: [Int64]
    }

    /// Stands in a list for an element that no answer has shown.
    static let gap = Int64.min
    /// Keys and values beyond this magnitude stand for the texts in ``symbols``.
    package static let largestNumber: Int64 = 1 << 62
    /// The most steps in a history, which keeps all places within 32 bits.
    package static let mostSteps = 200_000_000
    private static let mostGaps = 1 << 25
    private static let mostStrayReads = 1_000

    package private(set) var transactions: [Transaction] = []
    package private(set) var steps: [Step] = []
    package private(set) var keys: [Int64] = []
    /// The longest list that was read at each key.
    private(set) var lists: [[Int64]] = []
    private(set) var strayReads: [StrayRead] = []
    /// The number of elements of lists that no answer has shown.
    package private(set) var gaps = 0
    private var keyPlaces = ProbingTable<UInt64>()
    private var symbols: [String] = []
    /// Why the history can't prove a level, whatever its transactions are.
    package var obstacle: String?
    /// Whether the history says when its transactions began. Otherwise it may lack those that never ended.
    var hasInvocations = true
    /// The unit of the times, if it isn't nanoseconds.
    var unit: String?
    /// Says what the names of transactions mean.
    package var naming: String?
    /// Words a key, if its number isn't its name.
    package var keyWords: (@Sendable (Int64) -> String)?
    /// Words a value, if its number isn't its name.
    package var valueWords: (@Sendable (Int64) -> String)?

    package init() {}

    /// The place of a key, which is added if it is new.
    package mutating func place(ofKey key: Int64) -> Int32 {
        if let known = keyPlaces.insert(keys.count, at: UInt64(bitPattern: key)) { return Int32(known) }
        keys.append(key)
        lists.append([])
        return Int32(keys.count - 1)
    }

    /// The length of the longest list that was read at a key.
    package func longestRead(at key: Int32) -> Int { lists[Int(key)].count }

    package mutating func append(_ element: Int64, to key: Int32) {
        steps.append(Step(kind: .append, key: key, value: element))
    }

    package mutating func write(_ value: Int64, to key: Int32) {
        steps.append(Step(kind: .write, key: key, value: value))
    }

    package mutating func read(value: Int64?, at key: Int32) {
        steps.append(Step(kind: value == nil ? .readNothing : .readValue, key: key, value: value ?? 0))
    }

    /// Adds a read of a list, of which the answer may have left out the first elements.
    package mutating func read(list elements: ArraySlice<Int64>, after omitted: Int = 0, at key: Int32) {
        let (place, known) = (Int(key), lists[Int(key)].count)
        guard omitted - known <= Self.mostGaps - gaps else {
            obstacle = "a list was far longer than all that had been appended to it"
            return
        }
        guard agrees(elements, after: omitted, with: lists[place]) else {
            let isKept = strayReads.count < Self.mostStrayReads
            steps.append(Step(kind: .readStray, key: key, value: isKept ? Int64(strayReads.count) : -1))
            if isKept { strayReads.append(StrayRead(omitted: omitted, elements: Array(elements))) }
            return
        }
        if omitted > known {
            lists[place] += repeatElement(Self.gap, count: omitted - known)
            gaps += omitted - known
        }
        let overlap = min(elements.count, lists[place].count - omitted)
        for offset in 0..<(gaps > 0 ? overlap : 0) where lists[place][omitted + offset] == Self.gap {
            lists[place][omitted + offset] = elements[elements.startIndex + offset]
            gaps -= 1
        }
        if overlap < elements.count { lists[place] += elements.dropFirst(overlap) }
        steps.append(Step(kind: .readList, key: key, value: Int64(omitted + elements.count)))
    }

    private func agrees(_ elements: ArraySlice<Int64>, after omitted: Int, with list: [Int64]) -> Bool {
        for offset in 0..<max(0, min(elements.count, list.count - omitted)) {
            let known = list[omitted + offset]
            if known != elements[elements.startIndex + offset], known != Self.gap { return false }
        }
        return true
    }

    /// Makes a transaction of the steps since the last one.
    package mutating func end(_ outcome: Outcome, process: Int64, invoked: UInt64, returned: UInt64, name: Int? = nil) {
        transactions.append(
            Transaction(
                steps: (transactions.last?.steps.upperBound ?? 0)..<steps.count, outcome: outcome, process: process,
                invoked: invoked, returned: max(invoked, returned), name: name ?? transactions.count + 1))
    }

    /// Names the transactions from 1, in the order in which they began.
    mutating func numberByInvocation() {
        for (number, place) in transactions.indices.sorted(by: { transactions[$0].invoked < transactions[$1].invoked })
            .enumerated()
        {
            transactions[place].name = number + 1
        }
    }

    /// A new number that stands for a key, value or process that is no number.
    mutating func number(forSymbol text: String) -> Int64 {
        symbols.append(text)
        return Self.gap + Int64(symbols.count)
    }

    /// The text of a number or symbol.
    func text(of number: Int64) -> String {
        guard number < -Self.largestNumber else { return "\(number)" }
        let place = Int(number - Self.gap) - 1
        return symbols.indices.contains(place) ? symbols[place] : "?"
    }
}

import ProtocolKit
import Workload

/// The steps of a transaction. Every attempt writes values of its own, so that a read names the attempt that it saw.
public struct TransactionPlan: Sendable {
    /// The action of a step.
    public enum Action: Sendable {
        /// Answers with the key's value.
        case read
        /// Adds an element to a list, and answers with the list.
        case append
        /// Replaces a register's value.
        case write
    }

    /// One step.
    public struct Step: Sendable {
        /// The action.
        public let action: Action
        /// The key, which isn't negative.
        public let key: Int64
    }

    /// The balance of an account that was never written.
    static let openingBalance: Int64 = 1_000

    /// The kind in the load's mix.
    public let kind: TransactionKind
    /// The steps, in order.
    public let steps: [Step]
    /// The user, and the number of the transaction among the user's.
    var origin = (user: 0, serial: 0)
    /// The money that a transfer moves.
    var amount: Int64 = 0
    /// Whether it reads keys for the judge, outside the load.
    var isScan = false
    /// Whether it is a check beside the load, such as one more write to a key after faults.
    var isLastCheck = false

    /// The unique number that a step writes or appends in an attempt.
    func mark(ofStep step: Int, attempt: Int) -> Int64 {
        WriteMark(user: origin.user, serial: origin.serial, attempt: attempt, step: step).number
    }

    /// The step after those that have been answered, with the elements that it writes; nil if it is time to commit.
    public func next(after answers: [StoredValue], attempt: Int) -> (step: Step, elements: [Int64])? {
        let place = answers.count
        guard place < steps.count else { return nil }
        guard steps[place].action != .read else { return (steps[place], []) }
        let mark = mark(ofStep: place, attempt: attempt)
        guard kind == .bank else { return (steps[place], [mark]) }
        guard answers[0].balance >= amount else { return nil }
        let balance = answers[place - 2].balance &+ (place == 2 ? -amount : amount)
        return (steps[place], [mark, StoredValue.sealed(balance, by: mark)])
    }
}

/// The parts of a written value.
struct WriteMark: CustomStringConvertible {
    var user: Int
    var serial: Int
    var attempt: Int
    var step: Int

    /// The parts have 32, 18, 5 and 7 bits.
    var number: Int64 { Int64((((serial & 0xFFFF_FFFF) << 18 | user) << 5 | attempt) << 7 | step) }

    var description: String { "\(user).\(serial).\(attempt).\(step)" }
}

extension WriteMark {
    init(_ number: Int64) {
        let bits = Int(number)
        self.init(user: bits >> 12 & 0x3_FFFF, serial: bits >> 30, attempt: bits >> 7 & 31, step: bits & 127)
    }
}

extension StoredValue {
    /// The money in an account, whose value is a mark and a sealed balance.
    var balance: Int64 { elements.count == 2 ? elements[1] >> 16 : TransactionPlan.openingBalance }

    /// Whether an account is unwritten, or has the balance that was written with its mark.
    var isIntactAccount: Bool { elements.isEmpty || elements == [elements[0], Self.sealed(balance, by: elements[0])] }

    /// A balance with a checksum of 16 bits over it and its mark.
    static func sealed(_ balance: Int64, by mark: Int64) -> Int64 {
        balance &<< 16 | (((mark &* 0x2545_F491_4F6C_DD1D) ^ balance) &* 0x2545_F491_4F6C_DD1D) >> 48 & 0xFFFF
    }
}

extension TransactionPlan: MixedOperation {
    package var writes: Bool { steps.contains { $0.action != .read } }
    /// A transfer without funds commits after its reads.
    package func hasWritten(_ result: any Sendable) -> Bool { writes && kind != .bank }
}

extension TransactionPlan: WitnessedOperation {
    package var witness: TransactionPlan? {
        steps.first { $0.action != .read }.map { TransactionSource.read(of: $0.key, in: KeySpace(kind)) }
    }
}

import ByteCoding
import ProtocolKit
import Workload

extension TransactionJudge {
    private static let kinds = TransactionKind.allCases
    private static let actions: [TransactionPlan.Action] = [.read, .append, .write]
    private static let mostSteps = 2 * TransactionShape.mostSteps

    public static var canPack: Bool { true }

    /// Writes the transaction and its result whole.
    public static func pack(
        _ plan: TransactionPlan, _ completion: Completion<TransactionResult>, options: WorkloadOptions,
        into writer: inout ByteWriter
    ) -> UInt32 {
        writer.write(
            UInt8(TransactionService.kind(of: plan)), plan.isScan, UInt32(plan.origin.user),
            UInt32(truncatingIfNeeded: plan.origin.serial), UInt32(plan.steps.count))
        for step in plan.steps { writer.write(UInt8(actions.firstIndex(of: step.action) ?? 0), step.key) }
        completion.pack(into: &writer) { result, writer in
            writer.write(result.isCommitted)
            writer.write(result.aborts)
            writer.write(result.answers)
        }
        return 0
    }

    /// Records a packed transaction.
    public mutating func record(
        client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64
    ) throws(WireError) {
        let plan = try Self.plan(&packed)
        let completion = try Completion<TransactionResult>(packed: &packed) { reader throws(WireError) in
            var result = TransactionResult()
            result.isCommitted = try reader.read()
            result.aborts = try reader.readList(limit: RetryPolicy.mostAttempts, of: "number of aborts")
            result.answers = try reader.readList(limit: plan.steps.count, of: "number of answers")
            return result
        }
        record(client: client, user: user, note: plan, completion: completion, sent: sent, received: received)
    }

    private static func plan(_ reader: inout ByteReader) throws(WireError) -> TransactionPlan {
        let (kind, isScan) = (Int(try reader.read(UInt8.self)), try reader.readBool())
        let origin = (user: Int(try reader.read(UInt32.self)), serial: Int(try reader.read(UInt32.self)))
        guard kind < kinds.count, origin.user < 1 << 18 else { throw .invalid(what: "packed transaction") }
        var steps: [TransactionPlan.Step] = []
        for _ in 0..<(try reader.readCount(limit: mostSteps, of: "number of steps")) {
            let action = Int(try reader.read(UInt8.self))
            guard action < actions.count else { throw .invalid(what: "packed step") }
            steps.append(TransactionPlan.Step(action: actions[action], key: try reader.read()))
        }
        return TransactionPlan(kind: kinds[kind], steps: steps, origin: origin, isScan: isScan)
    }
}

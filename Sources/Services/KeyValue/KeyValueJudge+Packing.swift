import ByteCoding
import ProtocolKit
import Verification
import Workload

extension KeyValueJudge {
    /// True.
    public static var canPack: Bool { true }

    /// Of all models only sequential consistency relates different keys.
    public static func isLocalToKeys(options: WorkloadOptions, promise: ConsistencyModel) -> Bool {
        promise != .sequential
    }

    /// Writes the identities of the values, not the values.
    public static func pack(
        _ note: KeyValueNote, _ completion: Completion<KeyValueResponse>, options: WorkloadOptions,
        into writer: inout ByteWriter
    ) -> UInt32 {
        writer.write(note.kind.rawValue, outcome(note.kind, completion).rawValue, note.key != nil)
        writer.write(note.key ?? 0, note.argument, result(note, completion, pieceBytes(options)))
        return note.key ?? 0
    }

    /// Records a packed operation.
    public mutating func record(
        client: Int, user: Int, packed: inout ByteReader, sent: UInt64, received: UInt64
    ) throws(WireError) {
        guard let kind = KeyValueOperation.Kind(rawValue: try packed.read()),
            let outcome = KeyValueOperation.Outcome(rawValue: try packed.read())
        else { throw .invalid(what: "packed operation") }
        let (isNamed, key) = (try packed.readBool(), try packed.read(UInt32.self))
        var note = KeyValueNote(kind, .register, 0, argument: try packed.read())
        note.key = isNamed ? key : nil
        record(client: client, user: user, note, outcome, result: try packed.read(), sent: sent, received: received)
    }
}

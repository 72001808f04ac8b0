import ByteCoding
import ProtocolKit
import RESP

/// A key-value command whose bytes exist only in the socket's buffer. Keeping or copying one counts no reference.
@usableFromInline
package struct LeanCommand: ClientRequest {
    /// If it were private, other modules would copy and destroy a command through its type's metadata.
    @usableFromInline
    enum Form: Sendable {
        /// The source that drew it owns the layout, and a load keeps its sources until its clients have stopped.
        case drawn(KeyValueDraw, Unmanaged<KeyValueLayout>)
        /// One of the commands before and after a load.
        indirect case given(KeyValueCommand)
    }

    @usableFromInline let form: Form

    init(_ draw: KeyValueDraw, _ layout: KeyValueLayout) { form = .drawn(draw, .passUnretained(layout)) }

    init(_ command: KeyValueCommand) { form = .given(command) }

    @usableFromInline
    package init(_ command: RESPCommand) throws(CommandError) {
        guard let plain = try KeyValueRequest(command).plainCommand else { throw .unknownCommand(command.text(0)) }
        self.init(plain)
    }

    /// The position in ``KeyValueService/kinds``.
    var kind: Int {
        switch form {
        case .drawn(let draw, _): draw.kind.rawValue
        case .given(let command): KeyValueService.kind(of: command)
        }
    }

    var isRead: Bool { kind == KeyValueLayout.Kind.get.rawValue }

    var note: KeyValueNote {
        switch form {
        case .drawn(let draw, _): draw.note
        case .given(let command): KeyValueNote(command)
        }
    }

    @usableFromInline
    package func encode(into writer: inout ByteWriter) {
        switch form {
        case .drawn(let draw, let layout): layout._withUnsafeGuaranteedRef { $0.encode(draw, into: &writer) }
        case .given(let command): KeyValueRequest(command).encode(into: &writer)
        }
    }
}

import ProtocolKit
import Workload

/// The load of ``KeyValueService`` for a server of the Redis protocol, which may be faster than a generator.
///
/// It sends the same bytes and has the same judge. Only the type of its operations differs.
@usableFromInline
package enum LeanService: Service {
    @usableFromInline package typealias Operation = LeanCommand
    @usableFromInline package typealias Result = KeyValueResponse
    @usableFromInline package typealias Note = KeyValueNote
    @usableFromInline package typealias Source = LeanSource
    @usableFromInline package typealias Judge = KeyValueJudge

    @usableFromInline package static var name: String { KeyValueService.name }
    @usableFromInline package static var holdsLocks: Bool { KeyValueService.holdsLocks }
    @usableFromInline package static var kinds: [String] { KeyValueService.kinds }
    @usableFromInline package static var defaultMix: String { KeyValueService.defaultMix }

    @usableFromInline package static func note(of operation: LeanCommand) -> KeyValueNote { operation.note }
    @usableFromInline package static func kind(of operation: LeanCommand) -> Int { operation.kind }

    @usableFromInline @inline(__always)
    package static func fits(_ response: KeyValueResponse, _ note: KeyValueNote) -> Bool {
        KeyValueService.fits(response, note)
    }
}

/// A ``KeyValueSource`` whose operations are lean commands.
@usableFromInline
package struct LeanSource: OperationSource {
    @usableFromInline package typealias Operation = LeanCommand
    @usableFromInline package typealias Result = KeyValueResponse
    @usableFromInline package typealias Note = KeyValueNote

    @usableFromInline var source: KeyValueSource

    @usableFromInline
    package init(user: Int, users: Int, options: WorkloadOptions) {
        source = KeyValueSource(user: user, users: users, options: options)
    }

    @usableFromInline
    package mutating func next() -> LeanCommand { nextNoted().operation }

    @usableFromInline
    package mutating func nextNoted() -> (operation: LeanCommand, note: KeyValueNote) {
        let draw = source.draw()
        return (LeanCommand(draw, source.layout), draw.note)
    }

    @inlinable @inline(__always)
    package mutating func followUp(
        _ note: KeyValueNote, _ completion: Completion<KeyValueResponse>
    ) -> (operation: LeanCommand, delayNanoseconds: UInt64)? {
        source.observe(note, completion)
        return nil
    }

    @usableFromInline package var finalReads: [LeanCommand] { source.finalReads.map(LeanCommand.init) }

    @usableFromInline
    package static func prologue(options: WorkloadOptions) -> [LeanCommand] {
        KeyValueSource.prologue(options: options).map(LeanCommand.init)
    }

    @usableFromInline
    package static func pins(options: WorkloadOptions) -> [LeanCommand] {
        KeyValueSource.pins(options: options).map(LeanCommand.init)
    }

    @usableFromInline
    package static func epilogue(options: WorkloadOptions) -> [LeanCommand] {
        KeyValueSource.epilogue(options: options).map(LeanCommand.init)
    }

    @usableFromInline
    package static func removals(options: WorkloadOptions) -> Removals<LeanCommand>? {
        KeyValueSource.removals(options: options).map(lean)
    }

    @usableFromInline package var knowsWrites: Bool { source.knowsWrites }

    @usableFromInline
    package static func removals(after users: [LeanSource]) -> Removals<LeanCommand>? {
        KeyValueSource.removals(after: users.map(\.source)).map(lean)
    }

    private static func lean(_ list: Removals<KeyValueCommand>) -> Removals<LeanCommand> {
        Removals(count: list.count, shellCommand: list.shellCommand) { LeanCommand(list.operation($0)) }
    }
}

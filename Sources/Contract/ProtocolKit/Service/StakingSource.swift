// A fault can break a promise only if something is at stake. A load's own holds are too short for that, and it soon
// overwrites its own values. So a trial with faults also uses locks and keys that the load leaves alone.

/// A write beside the load, the read of its key, and the deletion of that.
package struct StakedWrite<Operation> {
    package let write: Operation
    package let read: Operation
    /// The deletion, and a shell command that prints it; nil if the service has none.
    package let removal: (operation: Operation, shellCommand: String)?
    /// For people, as in "a cas".
    package let kind: String
    /// A part of the value that no other write has.
    package let marker: String?
    /// The place in its series of the one write that gives its key the state that it needs; nil if a new key will do.
    package let precursor: Int?
    /// A request that is refused once the write has taken effect, and wasn't before; nil if the load has none.
    package let contender: Operation?

    package init(
        write: Operation, read: Operation, removal: (operation: Operation, shellCommand: String)?, kind: String,
        marker: String?,
        precursor: Int?, contender: Operation?
    ) {
        self.write = write
        self.read = read
        self.removal = removal
        self.kind = kind
        self.marker = marker
        self.precursor = precursor
        self.contender = contender
    }

    package func map<Other>(_ convert: (Operation) -> Other) -> StakedWrite<Other> {
        StakedWrite<Other>(
            write: convert(write), read: convert(read), removal: removal.map { (convert($0), $1) },
            kind: kind, marker: marker, precursor: precursor, contender: contender.map(convert))
    }
}

/// The source of a store's load that can name writes beside that load.
package protocol WriteStakingSource: OperationSource {
    /// The write of a new key, and then a write of each other kind that the load has, to be sent one after the other.
    /// Each number has keys of its own. Empty if the load has no such writes.
    static func stakedWrites(_ number: Int, options: WorkloadOptions, with extras: [ExtraWrite]) -> [StakedWrite<
        Operation
    >]

    /// Whether such writes are like the load's, and so can take their place before a loss of power.
    static var stakesResembleLoad: Bool { get }

    /// False if the prologue leaves something at stake by itself.
    static var stakesBeforeLoad: Bool { get }
}

extension WriteStakingSource {
    package static var stakesResembleLoad: Bool { true }
    package static var stakesBeforeLoad: Bool { true }
}

/// A kind of write that is staked although the load lacks it. A store may sync each kind in another way.
package enum ExtraWrite: String, Sendable, Codable {
    case delete
    /// A cas that replaces a value.
    case cas
    /// A cas that creates a key.
    case create
}

/// The promise of a lock service, which may include growing tokens.
package protocol FencingPromise: ServicePromise {
    var isFenced: Bool { get }
}

/// The source of a lock service's load that can take locks beside that load.
package protocol LockStakingSource: OperationSource {
    /// A user that takes only one lock, which the load never does. The follow-up of a grant is its release.
    init(stakedLock number: UInt16, user: Int, options: WorkloadOptions)

    /// The same for one of the load's own locks, by its position among them.
    init(loadLock position: Int, user: Int, options: WorkloadOptions)

    /// A part of a staked lock's name that no other lock has.
    static func marker(ofStakedLock number: UInt16, options: WorkloadOptions) -> String

    /// Whether a lock must stay held although its holder has lost the connection.
    static func outlastsConnections(_ promise: any ServicePromise) -> Bool

    /// Whether a lock that isn't released must become free after its lease, although its client still runs.
    static func endsWithLease(_ promise: any ServicePromise) -> Bool
}

/// The source of a load that can write each of its keys once more after faults.
package protocol RewritingSource: OperationSource {
    /// A read of each of the first 1,000 keys; empty if the load writes none.
    static func readsBack(options: WorkloadOptions) -> [Operation]

    /// A write to the key at a place among those.
    ///
    /// - Parameters:
    ///   - serial: differs from call to call, and makes the value unique.
    ///   - users: the number of the load's users.
    static func rewrite(at place: Int, serial: Int, users: Int, options: WorkloadOptions) -> Operation

    /// Whether the result of one of those reads has the value of such a write.
    static func showsRewrite(_ result: any Sendable, users: Int) -> Bool
}

/// An operation whose kind doesn't say whether it writes.
package protocol MixedOperation {
    var writes: Bool { get }
    /// Whether it has certainly changed something, if it wasn't declined.
    func hasWritten(_ result: any Sendable) -> Bool
}

extension MixedOperation {
    package func hasWritten(_ result: any Sendable) -> Bool { writes }
}

/// An operation whose writes a read can reveal.
package protocol WitnessedOperation {
    /// Such a read; nil if it writes nothing.
    var witness: Self? { get }
}

/// A write that shows only in a sum, where a write without an answer could make up for its loss.
package protocol SummedOperation {
    /// The same write with an odd or an even amount. No even amounts add up to an odd one.
    func withAmount(odd isOdd: Bool) -> Self
}

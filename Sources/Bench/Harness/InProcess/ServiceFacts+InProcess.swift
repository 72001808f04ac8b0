import ProtocolKit

extension ServiceFacts {
    /// The operations on a lock among threads: `acquire` takes it exclusively, `read` shares it with other readers if
    /// the lock supports that.
    package static let threadLock = ServiceFacts(
        name: "thread-lock", kinds: ["acquire", "read"], defaultMix: "acquire", profile: ServiceProfile(work: "grants"))
    /// The operations on a stack among threads: an update is a push or a pop.
    package static let threadStack = ServiceFacts(
        name: "thread-stack", kinds: ["update"], defaultMix: "update", ignoredSettings: [.keyCount, .valueSize, .hold])
    package static let placement = ServiceFacts(name: "placement", kinds: ["lookup"], defaultMix: "lookup")
    /// Bounded loads count each key that they place, so threads can't share them.
    static let placementOnOneThread = ServiceFacts(
        name: "placement", kinds: ["lookup"], defaultMix: "lookup", ignoredSettings: [.clients])
}

import Measurement
import ProtocolKit

// Some defects need several writes of one key: a queue for a dead replica may keep only the first, and the two sides of
// a cut may each keep their own. The load makes such writes too, but overwrites what they leave.
extension StakedWrites {
    private static var longestPause: UInt64 { .seconds(1) }

    /// Writes a new key through each node, and changes it once or twice.
    func startWandering(for purpose: Purpose) {
        guard let probes, plan.isFromFile else { return }
        for client in 0..<probes.count {
            let own = series(for: purpose)
            guard let first = own.first else { return }
            let changes = kindsOfChanges.shuffled(using: &replicas.sampler).map { own[$0] }
            let count = Int.random(in: 1...2, using: &replicas.sampler)
            wander([first] + changes.prefix(count), from: client)
        }
    }

    /// Makes each write after the one before: at once or after a pause, and through the same node or another.
    ///
    /// Replicas must keep the order of those through one node. For the others, they only have to agree.
    func wander(_ writes: [Stake], from client: Int) {
        guard let probes, let first = writes.first else { return }
        write([first], by: client) { [self] isAnswered in
            guard isAnswered, writes.count > 1 else { return }
            let stays = Bool.random(using: &replicas.sampler)
            let next = client + (stays ? 0 : Int.random(in: 1..<probes.count, using: &replicas.sampler))
            let isPrompt = Bool.random(using: &replicas.sampler)
            let pause = isPrompt ? 0 : UInt64.random(in: 0...Self.longestPause, using: &replicas.sampler)
            setAlarm(MonotonicClock.now() + Self.tickNanoseconds + pause) { [self] _ in
                wander(Array(writes.dropFirst()), from: next)
            }
        }
    }
}

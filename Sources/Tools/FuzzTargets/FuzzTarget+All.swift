import ByteCoding
import KeyValue
import ProtocolKit

extension FuzzTarget {
    /// The targets for all parsers of external input. Systems in a family's catalogue are included automatically.
    public static let all: [FuzzTarget] =
        wire + ProtocolTargets.all + states + disks + files + histories + transactionHistories + texts

    /// State machine snapshots, which arrive in chunks from peers and disks.
    private static let states = [
        FuzzTarget("state/key-value") { region throws(FuzzFailure) in
            var store = KeyValueStore()
            guard unlessRefused({ try store.restore(chunk: Bytes(copying: region)) }) != nil else { return false }
            var copy = KeyValueStore()
            var snapshot = store.snapshot()
            while let chunk = snapshot.nextChunk(bytes: 1_000) {
                try readBack("a state of \(store.count) keys") { try copy.restore(chunk: chunk) }
            }
            guard copy.digest == store.digest, copy.count == store.count else {
                throw FuzzFailure("a state of \(store.count) keys changed in a round trip")
            }
            return true
        }
    ]
}

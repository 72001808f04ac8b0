import ByteCoding
import Consensus
import ProtocolKit

/// ZooKeeper's lock without the herd effect (Hunt, Konar, Junqueira & Reed, USENIX ATC 2010, section 2.4). Each client
/// creates an ephemeral sequential node under the lock's node. The client with the lowest number has the lock. Each
/// other client watches the node before its own.
///
/// The fencing token is the log index of the node's creation, which is also this tree's sequence number. ZooKeeper's
/// own sequence numbers can't serve as tokens, since they start over after the lock's node was deleted. Use the node's
/// `czxid` there.
public enum ZooKeeperRecipe: LockRecipe {
    /// The tree's commands.
    public typealias Operation = TreeOperation
    /// A server of the tree.
    public typealias Node = Zab<SessionStore<TreeOperation>>

    /// The tree's answer, without its log position.
    public static func answer(in response: Node.Response) -> StoreAnswer {
        switch response {
        case .plain(let answer), .ordered(let answer, _): answer
        case .behind: .refused(.noLeader)
        }
    }

    /// `CREATE /lock:3/17-4- user:5 3`: ephemeral and sequential.
    public static func enter(_ claim: ClaimName) -> StoreCall {
        StoreCall(
            code: TreeOperation.create.rawValue, number: TreeOperation.ephemeral | TreeOperation.sequential,
            key: Bytes("\(directory(of: claim))/\(claim.unique)-"), value: Bytes("user:\(claim.owner)"))
    }

    /// Lists the lock's children.
    public static func look(at claim: ClaimName) -> StoreCall {
        StoreCall(code: TreeOperation.children.rawValue, key: Bytes(directory(of: claim)))
    }

    /// Watches a node, if it is still there.
    public static func watch(_ key: Bytes) -> StoreCall { StoreCall(code: TreeOperation.watch.rawValue, key: key) }

    /// Deletes a node of any version.
    public static func leave(_ entry: ClaimEntry) -> StoreCall {
        StoreCall(code: TreeOperation.delete.rawValue, number: -1, key: entry.key)
    }

    /// The answer to a creation names only the claim's node. A listing shows the order of all nodes, and whether the
    /// claim's node exists.
    public static func place(of claim: ClaimName, in answer: StoreAnswer) -> ClaimPlace? {
        if case .key(let path) = answer {
            return sequenceNumber(of: path).map { .entered(ClaimEntry(key: path, token: $0)) }
        }
        guard case .names(let names) = answer else { return nil }
        var numbered = names.compactMap { name in sequenceNumber(of: name).map { (name: name, number: $0) } }
        numbered.sort { $0.number < $1.number }
        let own = Bytes("\(claim.unique)-")
        guard let place = numbered.firstIndex(where: { $0.name.hasPrefix(own) }) else { return .missing }
        let parent = Bytes("\(directory(of: claim))/")
        let entry = ClaimEntry(key: parent.appending(numbered[place].name), token: numbered[place].number)
        return place == 0 ? .first(entry) : .behind(parent.appending(numbered[place - 1].name), entry)
    }

    private static func directory(of claim: ClaimName) -> String { "/lock:\(claim.lock)" }

    /// The digits after the last hyphen; nil if there are none.
    private static func sequenceNumber(of path: Bytes) -> UInt64? {
        path.withUnsafeBytes { region in
            let digits = region[((region.lastIndex(of: UInt8(ascii: "-")) ?? -1) + 1)...]
            guard (10...19).contains(digits.count) else { return nil }
            var number = UInt64(0)
            for byte in digits {
                guard (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte) else { return nil }
                number = number * 10 + UInt64(byte - UInt8(ascii: "0"))
            }
            return number
        }
    }
}

extension Bytes {
    fileprivate func hasPrefix(_ prefix: Bytes) -> Bool { count >= prefix.count && self[0..<prefix.count] == prefix }
}

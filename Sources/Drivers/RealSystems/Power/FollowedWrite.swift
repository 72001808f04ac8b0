/// What the members' disks had of one write at the moment of its answer.
struct FollowedWrite {
    /// A file of one member. The segments of a log, and other files that differ only by numbers or hashes, count as one.
    struct File: Hashable {
        private static let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
        private static let hexLetters = UInt8(ascii: "a")...UInt8(ascii: "f")
        private static let star = UInt8(ascii: "*")

        let member: Int
        let name: String

        init(_ path: String, of member: Int) {
            self.member = member
            var name = Array("$DATA".utf8)
            var rest = Array(path.utf8)[...]
            while let first = rest.first {
                let word = rest.prefix { Self.digits.contains($0) || Self.hexLetters.contains($0) }
                let isHash = word.count >= 6 && word.contains(where: Self.digits.contains)
                for byte in isHash ? [Self.digits.lowerBound] : word.isEmpty ? [first] : word {
                    let isDigit = Self.digits.contains(byte)
                    if !isDigit || name.last != Self.star { name.append(isDigit ? Self.star : byte) }
                }
                rest = rest.dropFirst(max(1, word.count))
            }
            self.name = String(decoding: name, as: UTF8.self)
        }
    }

    /// The unsynced data of a file. It stays the same value until that file's next sync.
    struct Change: Hashable {
        let member: Int
        let path: String
        let generation: Int

        var file: File { File(path, of: member) }
    }

    /// Stands for the writes of a batch, which have all kinds.
    static let batchKind = -1

    let kind: Int
    /// The position of the member that could sync first; nil if all could sync at once.
    let rotation: Int?
    /// The most bytes by which the synced files of a member have grown.
    let growth: Int
    private(set) var synced: Set<File> = []
    /// The changes that it has left unsynced, at the members that have synced a part of it.
    private(set) var left: Set<Change> = []
    /// All that a loss of power would have taken, also from earlier writes.
    private(set) var unsynced: Set<Change> = []
    /// The files that were written to and not synced, at any member.
    private(set) var behind: Set<File> = []
    /// Those of them at the members that ask for no sync.
    private(set) var abandoned: Set<File> = []
    /// For the marker of each write that was just answered, the members whose images have it.
    let holders: [Set<Int>]

    /// - Parameter waiting: the members that wait for a sync.
    init(
        kind: Int, rotation: Int?, _ changesByMember: [Int: FolderImage.Changes], waiting: [Int] = [],
        markers: [String] = []
    ) {
        self.kind = kind
        self.rotation = rotation
        holders = markers.map { marker in Set(changesByMember.filter { $0.value.markers.contains(marker) }.keys) }
        growth = changesByMember.values.map(\.growth).max() ?? 0
        for (member, changes) in changesByMember {
            synced.formUnion(changes.synced.map { File($0, of: member) })
            for (path, generation) in changes.unsynced {
                let change = Change(member: member, path: path, generation: generation)
                unsynced.insert(change)
                guard changes.left.contains(path) else { continue }
                behind.insert(change.file)
                if !waiting.contains(member) { abandoned.insert(change.file) }
                if !changes.synced.isEmpty { left.insert(change) }
            }
        }
        // A member between two syncs of a file that a majority has finished is only behind, and lacks the write.
        let finished = synced.subtracting(left.map(\.file))
        for change in left where waiting.contains(change.member) {
            let file = change.file
            guard 2 * finished.count(where: { $0.name == file.name }) > changesByMember.count else { continue }
            synced.remove(file)
            left.remove(change)
        }
    }

    var syncedMembers: Int { Set(synced.map(\.member)).count }

    /// Whether each member that has synced it has changed a file with this name.
    func isEachCopy(in name: String) -> Bool {
        let members = synced.union(behind).filter { $0.name == name }.map(\.member)
        return synced.allSatisfy { members.contains($0.member) }
    }
}

import ByteCoding
import RESP

extension Lie {
    /// The lies of a file system.
    static let files = [forgottenFile, renameInVain, flippedBit, shortFile]

    private static let forgottenFile = Lie(
        name: "doesn't find a file", breaks: ["names-linearizable"], kind: "stat", commands: ["FS.STAT"],
        answer: { value, words, liar in
            guard words.first == "FS.STAT", liar.lies(if: words[1].text.contains("/own/")) else { return }
            value = .null
        })

    /// The node is asked about the old name, which gives the answer of a rename that was done.
    private static let renameInVain = Lie(
        name: "only says that it renames", breaks: ["names-linearizable"], kind: "rename", commands: ["FS.RENAME"],
        flags: [(.mix, ["rename=1,list=1,race=1"]), (.keyCount, ["16"])],
        request: { words, liar in
            if words.first == "FS.RENAME", liar.lies() { words = ["FS.STAT", words[1]] }
        })

    private static let flippedBit = Lie(
        name: "flips a bit of a file", breaks: ["synced-bytes-read-back"], kind: "read", commands: ["FS.READ"],
        answer: { value, words, liar in
            guard words.first == "FS.READ", case .array(let parts) = value, case .bulk(let data) = parts[1],
                liar.lies(if: !data.isEmpty)
            else { return }
            value = .array([parts[0], .bulk(Bytes(data.array.dropLast() + [data[data.count - 1] ^ 1]))])
        })

    private static let shortFile = Lie(
        name: "says that a file is empty", breaks: ["synced-bytes-read-back"], kind: "read", commands: ["FS.READ"],
        flags: [(.mix, ["write"])],
        answer: { value, words, liar in
            guard words.first == "FS.READ", case .array = value, liar.lies() else { return }
            value = .array([.integer(0), .bulk("")])
        })
}

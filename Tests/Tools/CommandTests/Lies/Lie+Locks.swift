import ByteCoding
import RESP
import Records

extension Lie {
    /// The lies of lock services, for each of their protocols.
    static let locks = [
        doubleGrant, deniedDoubleGrant, oldToken, overtaking, staleWrite, doubleKey, hiddenKey, oldRevision,
        hiddenNodes, oldNode, lostLock, lostKey, lostEntry, lostNode,
    ]

    private static let exclusion: Set = ["mutual-exclusion"]
    /// A token that is also the number of the request's arrival.
    private static let tokenAndOrder: Set = ["fencing", "first-come-first-served"]

    /// Frees a lock, and answers its release with "not the holder".
    private static func denial(of release: Bytes, by commands: Set<Bytes>) -> Lie {
        Lie(
            name: "loses a lock, and answers 0 to \(release)", breaks: exclusion, kind: "acquire", commands: commands,
            answer: { value, words, liar in
                if words.contains(release), liar.lies(if: value == .integer(1)) { value = .integer(0) }
            })
    }

    private static let lostLock = denial(of: "UNLOCK", by: ["LOCK"])
    private static let lostEntry = denial(of: "DELETE", by: ["CREATE", "PLACE"])
    private static let lostNode = denial(of: "DELETE", by: ["CHILDREN"])

    // MARK: LOCK and UNLOCK

    /// Asks for a lock that no other client knows, so that it is granted at once.
    @Sendable private static func divert(_ words: inout [Bytes], _ liar: Liar) {
        if let name = words.place(after: "LOCK"), liar.lies() {
            words[name] = Bytes("\(words[name].text)-\(liar.told)")
        }
    }

    private static let doubleGrant = Lie(
        name: "grants a held lock", breaks: exclusion, kind: "acquire", commands: ["LOCK"], request: divert,
        answer: { value, words, _ in
            if words.contains("UNLOCK") { value = .integer(1) }
        })

    private static let deniedDoubleGrant = Lie(
        name: "grants a held lock, and answers 0 to its release", breaks: exclusion, kind: "acquire",
        commands: ["LOCK"], request: divert)

    private static let oldToken = Lie(
        name: "grants an old token", breaks: ["fencing"], kind: "acquire", commands: ["LOCK"],
        request: { words, liar in
            guard words.contains("UNLOCK") || words.contains("FENCEDSET"), let token = words.last else { return }
            words[words.count - 1] = liar.memory[[liar.client, token]] ?? token
        },
        answer: { value, _, liar in
            guard case .integer(let token)? = value.grant?[0], liar.lies() else { return }
            liar.memory[[liar.client, Bytes("\(liar.oldNumber)")]] = Bytes("\(token)")
            value.grant?[0] = .integer(liar.oldNumber)
        })

    /// In a session, the second number of a grant names the request, and the token is the number of the arrival.
    private static let overtaking = Lie(
        name: "serves an earlier arrival later", breaks: ["first-come-first-served"], kind: "acquire",
        commands: ["LOCK"], request: oldToken.request,
        answer: { value, words, liar in
            guard words.first == "LOCK" else { return oldToken.answer(&value, words, liar) }
            if value.grant != nil, liar.lies() { value.grant?[1] = .integer(liar.oldNumber) }
        })

    private static let staleWrite = Lie(
        name: "accepts a stale write", breaks: ["fencing"], kind: "fenced-write", commands: ["LOCK", "FENCEDSET"],
        flags: [
            (.lease, ["10ms"]), (.keyCount, ["1"]),
            (.population, ["1 mix acquire=1,fenced-write=1 hold 150ms", "3 mix acquire=1,fenced-write=1 hold 1ms"]),
        ],
        answer: { value, words, liar in
            guard words.contains("FENCEDSET"), case .integer(let decision) = value else { return }
            if liar.lies(if: decision < 0) { value = .integer(-decision) }
        })

    // MARK: Keys on Redis servers

    /// All servers lie about the same attempts, which they recognise by their random values.
    private static let doubleKey = Lie(
        name: "sets a key that exists", breaks: exclusion, kind: "acquire", commands: ["SET", "NX"],
        request: { words, liar in
            guard let key = words.place(after: "SET") else { return }
            let value = words[key + 1]
            if liar.memory[[value]] == nil { liar.memory[[value]] = liar.lies() ? value : words[key] }
            words[key] = liar.memory[[value]] ?? words[key]
        })

    private static let lostKey = Lie(
        name: "loses a key, and answers 0 to its release", breaks: exclusion, kind: "acquire", commands: ["SET", "NX"],
        answer: { value, words, liar in
            guard words.first == "EVAL", let owner = words.last else { return }
            if liar.memory[[owner]] == nil { liar.memory[[owner]] = liar.lies() ? "lost" : "kept" }
            if liar.memory[[owner]] == "lost" { value = .integer(0) }
        })

    // MARK: Keys with revisions

    private static let hiddenKey = Lie(
        name: "hides the holder's key", breaks: exclusion, kind: "acquire", commands: ["CREATE", "PLACE"],
        answer: { value, words, liar in
            guard words.contains("CREATE"), case .array(let parts) = value else { return }
            if liar.lies(if: parts.count == 2) { value = .array([parts[0]]) }
        })

    private static let oldRevision = Lie(
        name: "reports an old revision", breaks: tokenAndOrder, kind: "acquire", commands: ["CREATE", "PLACE"],
        request: { words, _ in
            // Revision 0 matches every key.
            if words.contains("DELETE") { words[words.count - 1] = "0" }
        },
        answer: { value, words, liar in
            guard words.contains("CREATE") || words.contains("PLACE"), case .array(let parts) = value else { return }
            if parts.count == 1, liar.lies() { value = .array([.integer(liar.oldNumber)]) }
        })

    // MARK: A tree

    /// The names in a listing, and the position of the name of the asking session.
    private static func children(in value: RESPValue, _ words: [Bytes]) -> (names: [Bytes], own: Int)? {
        guard words.contains("CHILDREN"), let session = words.place(after: "SESSION"), case .array(let parts) = value
        else { return nil }
        var names: [Bytes] = []
        for case .bulk(let name) in parts { names.append(name) }
        return names.firstIndex { $0.text.hasPrefix("\(words[session].text)-") }.map { (names, $0) }
    }

    private static let hiddenNodes = Lie(
        name: "hides the holder's node", breaks: exclusion, kind: "acquire", commands: ["CHILDREN"],
        answer: { value, words, liar in
            guard let (names, own) = children(in: value, words), liar.lies(if: own > 0) else { return }
            value = .array([.bulk(names[own])])
        })

    private static let oldNode = Lie(
        name: "reports an old sequence number", breaks: tokenAndOrder, kind: "acquire", commands: ["CHILDREN"],
        request: { words, liar in
            if let path = words.place(after: "DELETE"), let real = liar.memory[[words[path]]] { words[path] = real }
        },
        answer: { value, words, liar in
            guard let (names, own) = children(in: value, words), own == 0, let parent = words.last?.text, liar.lies()
            else { return }
            let forged = "\(names[0].text.dropLast(10))000000000\(liar.oldNumber)"
            liar.memory[[Bytes("\(parent)/\(forged)")]] = Bytes("\(parent)/\(names[0].text)")
            value = .array([.bulk(Bytes(forged))])
        })
}

extension Liar {
    /// A token or an arrival number from the node's first moments: 2 and 1 in turn.
    fileprivate var oldNumber: Int64 { Int64(1 + told % 2) }
}

extension RESPValue {
    /// The three numbers of a grant, which is an answer or the end of a push.
    fileprivate var grant: [RESPValue]? {
        get {
            switch self {
            case .array(let parts): parts.count == 3 ? parts : nil
            case .push(let parts): parts.last?.grant
            default: nil
            }
        }
        set {
            guard let newValue else { return }
            guard case .push(let parts) = self else { return self = .array(newValue) }
            self = .push(parts.dropLast() + [.array(newValue)])
        }
    }
}

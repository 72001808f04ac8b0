import ByteCoding
import Measurement
import ProtocolKit
import RESP

@testable import LoopbackRuntime

/// The words of a command, or of an answer.
struct Words: ClientRequest, ClientResponse, Equatable {
    var words: [String]
    var refusal: Refusal?

    init(_ words: String...) { self.words = words }

    init(_ command: RESPCommand) throws(CommandError) {
        words = (0..<command.count).map { command.text($0) }
        guard ["SAY", "LATER", "NOW", "TELL", "PASS"].contains(words[0]) else { throw .unknownCommand(words[0]) }
    }

    init?(_ value: RESPValue) {
        guard case .bulk(let text) = value else { return nil }
        words = text.text.split(separator: " ").map(String.init)
    }

    static func refusal(_ refusal: Refusal) -> Words {
        var words = Words()
        words.refusal = refusal
        return words
    }

    func encode(into writer: inout ByteWriter) { writer.writeBulk(Bytes(words.joined(separator: " "))) }
}

extension Words {
    struct Request: ClientRequest {
        let words: Words
        init(_ words: Words) { self.words = words }
        init(_ command: RESPCommand) throws(CommandError) { words = try Words(command) }
        func encode(into writer: inout ByteWriter) {
            writer.writeArrayHeader(words.words.count)
            for word in words.words { writer.writeBulk(Bytes(word)) }
        }
    }
}

/// A node that does what each request says.
struct ToldNode: ProtocolNode {
    typealias Message = NoPeerMessage
    typealias Request = Words.Request
    typealias Response = Words

    private var waiting: [RequestToken] = []

    var status: NodeStatus { NodeStatus(role: "told", isLeader: true) }

    mutating func step(_ input: Input<Self>, at now: Now, effects: inout Effects<Self>) {
        guard case .request(let request, let token) = input else { return }
        let words = request.words.words
        switch words[0] {
        case "LATER": return waiting.append(token)
        case "NOW":
            for token in waiting { effects.reply(Words("later"), to: token) }
            waiting = []
        case "TELL":
            for number in 0..<(Int(words[1]) ?? 0) { effects.notify(Words("\(number)"), to: token.connection) }
        case "PASS":
            effects.notify(Words("before"), to: token.connection)
            effects.reach("half-way")
        default: break
        }
        effects.reply(Words(words.last ?? ""), to: token)
    }

    static func cluster() throws(RuntimeError) -> SharedCluster {
        let configuration = NodeConfiguration(id: NodeID(0), members: [NodeID(0)], cluster: 1, durability: .memory)
        return try SharedCluster(configuration, nil, []) { (configuration) throws(RuntimeError) in
            try NodeHost(ToldNode(), configuration: configuration, loop: try EventLoop(label: "test.told"))
        }
    }
}

/// A client whose operations end with the next notice.
struct NoticeClient: ProtocolClient {
    typealias Node = ToldNode
    typealias Operation = Words
    typealias Result = Words
    static var takesNotices: Bool { true }

    private var operation: OperationID?

    mutating func step(_ input: ClientInput<Self>, at now: Now, effects: inout ClientEffects<Self>) {
        switch input {
        case .invoke(let id, let words):
            operation = id
            effects.request(Words.Request(words), id: RequestID(1), to: NodeID(0))
        case .notice(let notice, _): if let operation { effects.complete(operation, .answered(notice)) }
        default: break
        }
    }
}

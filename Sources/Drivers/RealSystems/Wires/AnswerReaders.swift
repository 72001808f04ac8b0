import ByteCoding
import Deployments
import Health
import LoopbackRuntime
import RESP
import RESPServers

/// The readers of what real systems send, for fuzzing. Each returns whether the bytes were valid.
package enum AnswerReaders {
    package static func http(_ input: UnsafeRawBufferPointer) -> Bool {
        _ = try? HTTPResponse.parse(input, ending: .reached)
        guard let (response, bytes) = try? HTTPResponse.parse(input) else { return false }
        precondition(response.body.count <= bytes && bytes <= input.count, "a response lies within its input")
        _ = ConsulClient.failure(response)
        _ = ConsulListing(response).map { ConsulListing.hashes(before: [$0], after: [$0]) }
        return true
    }

    /// A line of Maelstrom's protocol, as the network, its services and a client of transactions read it.
    package static func message(_ input: UnsafeRawBufferPointer) -> Bool {
        _ = JSONValue(input).map { ($0.text, $0.canonical, $0.value(at: [[0x30], [0x61]])) }
        _ = CarriedTransactions.values(in: Bytes(copying: input), of: [.init(action: .append, key: 1)])
        guard let message = Message(input) else { return false }
        var services = MessageServices(seed: 1)
        var output = ByteWriter()
        for kind in MessageServices.Kind.allCases + MessageServices.Kind.allCases {
            let reply = message.reply(services.serve(message, of: 0, by: kind))
            precondition(
                reply?.withUnsafeBytes { JSONValue($0) != nil } != false || input.count > JSONValue.deepest,
                "an answer is JSON")
        }
        message.write(number: 1, into: &output)
        precondition(Message(output.readable)?.body.canonical == message.body.canonical, "the network keeps a body")
        _ = Actor(message.destination)?.name
        return true
    }

    package static func protobuf(_ input: UnsafeRawBufferPointer) -> Bool {
        guard let message = ProtobufMessage(Bytes(copying: input)) else { return false }
        for field in UInt64(1)...11 {
            _ = (message.number(field), message.bytes(field), message.message(field)?.revision)
        }
        return true
    }

    package static func jute(_ input: UnsafeRawBufferPointer) -> Bool {
        var reader = JuteReader(Bytes(copying: input))
        _ = (reader.list(), reader.stat())
        return !reader.isBroken
    }

    /// The texts and names by which servers show their limits and their data.
    package static func limits(_ input: UnsafeRawBufferPointer) -> Bool {
        let text = String(decoding: input, as: UTF8.self)
        var space = ProtobufMessage(Bytes(copying: input)).map(EtcdSpace.init) ?? EtcdSpace()
        space.take(metrics: text)
        precondition(space.freeBytes ?? 0 >= 0, "no quota has less than nothing free")
        var survey = LeftoverSurvey(start: nil)
        survey.note(text, behind: survey.start, as: "keys") { _ in true }
        precondition(survey.leftovers.allSatisfy { text.utf8.starts(with: $0.prefix.utf8) }, "a name has its prefix")
        let pairs = (try? RESPValue.parse(input)).map { ServerState.pairs($0.value) } ?? [:]
        return space.freeBytes != nil || !survey.leftovers.isEmpty || !pairs.isEmpty
            || !ZooKeeperServers.numbers(in: text).isEmpty
    }

    /// The texts by which servers show their health.
    package static func health(_ input: UnsafeRawBufferPointer) -> Bool {
        let (text, bytes) = (String(decoding: input, as: UTF8.self), Bytes(copying: input))
        let metrics = EtcdMetrics(page: text)
        _ = (metrics.syncSeconds(at: 0.99, since: metrics), metrics.meanSyncSeconds?.whole)
        let facts = PostgreSQLFacts(text.split(separator: "\n").map(String.init))
        _ = PostgreSQLInspector.replication(of: facts, among: [])
        _ = PostgreSQLBacklog(name: "", isStandby: false, facts: facts).findings
        let members = ZooKeeperInspector.members(in: text) + [RedisInspector.replica(in: text)].compactMap(\.self)
        _ = ZooKeeperQuorums(text)?.failover(among: members)
        _ = ConsulAgent(bytes)?.nonVoters
        let group = MemberGroup(.quorum, asked: Array(members.prefix(1)), listed: members)
        precondition(group.members.count == members.count, "a member counts once")
        return !members.isEmpty || metrics.syncSeconds(at: 0.99) != nil || !RedisClusterEntry.all(in: text).isEmpty
            || ConsulAgent(bytes) != nil || !EtcdMember.all(in: ProtobufMessage(bytes)).isEmpty
    }

    package static func slots(_ input: UnsafeRawBufferPointer) -> Bool {
        let map = (try? RESPValue.parse(input)).flatMap { answer in
            RedisMap(slots: answer.value) { host, port in
                let address = SocketAddress(host: host, port: UInt16(truncatingIfNeeded: port))
                return RedisNode(server: 0, endpoint: Endpoint(address: address, host: host))
            }
        }
        guard let map else { return false }
        precondition(map.primaries.indices.contains(map.place(of: Bytes(copying: input))), "each key has a primary")
        return true
    }
}

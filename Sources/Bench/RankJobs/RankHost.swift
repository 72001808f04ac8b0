import ByteCoding
import Foundation
import Glibc
import Harness
import InputFiles
import LoadGeneration
import LoopbackRuntime
import Measurement
import ProtocolKit
import Ranks
import Records
import Synchronization
import UserText

/// The services that rank 0 can open on a rank.
enum RankTask: Codable {
    case host
    case node(Int, NodeLaunch)
    case member(Int, PlannedTrial, MachineFloor)
    case load(RankLoad.Setup, number: UInt64)
}

/// A rank's own side of a job: its host, its folder and its clock. It creates the rank's other services.
final class RankHost: RankService {
    enum Question: Codable {
        /// The answer is a ``Greeting``.
        case greeting
        /// The answer is a ``Settlement``.
        case settle(address: String, folder: String?, token: ClusterSecret)
        /// Follows rank 0's clock, whose port this is; nil on rank 0.
        case follow(ClockAddress?)
        /// The answer is the cost of a round trip, or nil if the other rank doesn't answer.
        case roundTrip(ClockAddress)
        /// The answer is the host's floor.
        case floor
        /// Appends the message's body to a program. The answer is its path.
        case program(name: String)
    }

    /// A rank's first message.
    struct Greeting: Codable {
        var build: String
        var hostName: String
        /// Equal for ranks on one kernel.
        var boot: String
        var network: HostNetwork
        /// Whether the launcher has bound it to some of the host's processors.
        var isBound: Bool
    }

    struct Settlement: Codable {
        var clock: ClockAddress
        var facts: HostFacts
        var freeBytes: UInt64?
    }

    struct ClockAddress: Codable {
        var host: String
        var port: UInt16
        var socket: SocketAddress { SocketAddress(host: host, port: port) }
    }

    private struct State {
        var exchange: RankExchange?
        var folder: String?
        var port: ClockPort?
        var clock: ReferenceClock?
        /// The port of rank 0.
        var reference: SocketAddress?
        var folders = 0
    }

    let catalogue: SystemCatalogue
    let executable: String
    private let state = Mutex(State())

    init(catalogue: SystemCatalogue, executable: String) { (self.catalogue, self.executable) = (catalogue, executable) }

    /// Creates the rank's exchange, which isn't started yet.
    func makeExchange(_ link: RankLink) -> RankExchange {
        let exchange = RankExchange(link) { try self.makeService($0, tell: $1) }
        state.withLock { $0.exchange = exchange }
        return exchange
    }

    private func settled<Value: Sendable>(_ part: @Sendable (State) -> Value?) throws(RankError) -> Value {
        guard let value = state.withLock({ part($0) }) else { throw RankError("it hasn't been set up") }
        return value
    }

    var exchange: RankExchange { get throws { try settled(\.exchange) } }
    var clock: ReferenceClock { get throws { try settled(\.clock) } }
    /// The address at which its nodes listen.
    var address: String { get throws { try settled(\.port).address.host } }

    /// A path for one service's files, which doesn't exist yet.
    func newFolder() throws -> String {
        let number = state.withLock { state in
            state.folders += 1
            return state.folders
        }
        return "\(try settled(\.folder))/\(number)"
    }

    /// The request with which an outside system starts or reaches servers from this rank.
    func request(_ plan: PlannedTrial, floor: MachineFloor) throws -> DeploymentRequest {
        var request = DeploymentRequest(plan: plan, folder: try newFolder(), interruption: Interruption())
        request.syncNanoseconds = UInt64(floor.sync.medianNanoseconds)
        return request
    }

    func spreadSystem(of plan: PlannedTrial) throws -> any SpreadSystem {
        let system = try catalogue.resolve(plan)
        return try system.required(system.outside as? any SpreadSystem)
    }

    private func makeService(_ message: RankMessage, tell: @escaping RankExchange.News) throws -> any RankService {
        switch try message.value(as: RankTask.self) {
        case .host: self
        case .node(let node, let launch): try RankNode(node, launch, on: self, tell: tell)
        case .member(let member, let plan, let floor):
            try spreadSystem(of: plan).makeMember(member, request(plan, floor: floor), at: address, tell: tell)
        case .load(let setup, let number):
            try RankLoad(setup, number: number, trace: message.body, on: self, tell: tell)
        }
    }

    func answer(_ message: RankMessage) throws -> RankMessage {
        switch try message.value(as: Question.self) {
        case .greeting: return RankMessage(try greeting())
        case .settle(let address, let parent, let token):
            return RankMessage(try settle(at: address, under: parent, token))
        case .follow(let reference):
            let clock = ReferenceClock(try settled(\.port), following: reference?.socket, ranks: try exchange.size)
            state.withLock { ($0.clock, $0.reference) = (clock, reference?.socket) }
            return .empty
        case .roundTrip(let other):
            let probes = try settled(\.port).probe(other.socket, count: 200, misses: 40)
            return RankMessage([MachineFloor.Cost(roundTrips: probes.map { $0.received - $0.sent })])
        case .floor:
            return RankMessage(
                try MachineFloor.measure(folder: settled(\.folder), budgetNanoseconds: .milliseconds(450)))
        case .program(let name): return RankMessage(try append(message.body, toProgram: name))
        }
    }

    func close() { if let folder = state.withLock({ $0.folder }) { FileTree.remove(folder) } }

    /// Tells rank 0 that this rank has been killed, before the launcher ends the others.
    func sayFarewell(as rank: Int) {
        if case (let port?, let reference?) = state.withLock({ ($0.port, $0.reference) }) {
            port.sayFarewell(to: reference, as: rank)
        }
    }

    private func greeting() throws -> Greeting {
        let program = try AtomicFile.read("/proc/self/exe")
        let sum = String(program.withUnsafeBytes { checksum($0) }, radix: 16)
        var name = [UInt8](repeating: 0, count: 256)
        gethostname(&name, name.count - 1)
        let hostName = Printable.line(String(decoding: name.prefix { $0 != 0 }, as: UTF8.self))
        let boot = (try? AtomicFile.read("/proc/sys/kernel/random/boot_id")).map { String(decoding: $0, as: UTF8.self) }
        return Greeting(
            build: "\(Distribution.current.version), \(program.count) bytes, checksum \(sum)", hostName: hostName,
            boot: boot ?? hostName,
            network: HostNetwork(identity: "\(boot ?? "") \(AtomicFile.linkTarget("/proc/self/ns/net") ?? hostName)"),
            isBound: Processors.usable < sysconf(Int32(_SC_NPROCESSORS_ONLN)))
    }

    private func settle(at address: String, under parent: String?, _ token: ClusterSecret) throws -> Settlement {
        // Unlike /tmp, /var/tmp is usually on a disk.
        let parent =
            parent ?? getenv("TMPDIR").map { String(cString: $0) }.flatMap { $0.isEmpty ? nil : $0 } ?? "/var/tmp"
        var template = Array("\(parent)/coordbench-rank-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else {
            throw RankError(
                "can't create a folder in \(parent): \(String(cString: strerror(errno))); name one that every host has with --rank-folder"
            )
        }
        let folder = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
        state.withLock { $0.folder = folder }
        let port = try ClockPort(host: address, token: token) { [exchange = try exchange] rank in
            Thread.detachNewThread { exchange.noteDeparture(of: rank) }
        }
        state.withLock { $0.port = port }
        return Settlement(
            clock: ClockAddress(host: address, port: port.address.port), facts: try HostFacts.current(folder: folder),
            freeBytes: FreeMemory.bytes())
    }

    private func append(_ bytes: Bytes, toProgram name: String) throws -> String {
        let folder = "\(try settled(\.folder))/\(name)"
        try AtomicFile.makeFolder(folder)
        let file = open("\(folder)/coordbench", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o700)
        defer { Glibc.close(file) }
        guard bytes.withUnsafeBytes({ write(file, $0.baseAddress, $0.count) }) == bytes.count else {
            throw RankError("can't write a build into \(folder): \(String(cString: strerror(errno)))")
        }
        guard access("\(folder)/coordbench", X_OK) == 0 else {
            throw RankError("programs can't be run in \(folder); name another folder with --rank-folder")
        }
        return "\(folder)/coordbench"
    }
}

extension MachineFloor.Cost {
    /// Summarises round trips in nanoseconds; nil without any.
    fileprivate init?(roundTrips: [UInt64]) {
        let sorted = roundTrips.sorted().map { Double($0) }
        guard !sorted.isEmpty else { return nil }
        self.init(
            medianNanoseconds: sorted[sorted.count / 2], p99Nanoseconds: sorted[sorted.count * 99 / 100],
            samples: sorted.count)
    }
}

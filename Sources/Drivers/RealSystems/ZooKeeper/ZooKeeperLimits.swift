import ByteCoding
import LoadGeneration
import ProtocolKit
import Records

// The limits that a load shares with the other users of an ensemble.
extension ZooKeeper {
    func admit(_ demand: Demand?, to servers: ZooKeeperServers, _ control: Control) throws {
        guard let demand else { return }
        try demand.checkMemory()
        let members = Array(servers.endpoints.indices)
        let limits: [Result<Int?, Failure>] = control.askEach(members, within: .seconds(3)) { member, seat, call in
            Route(seat, servers: [member]) { SettingsQuestion(seat, server: $0, at: servers.endpoints[$0], call) }
                .use(call) { _ in }
        }
        try demand.checkConnections(
            to: servers.endpoints, contact, limits: limits.map { (try? $0.get()) ?? nil },
            setting: ("maxClientCnxns", 60))
        try servers.checkQuota(demand, control)
    }
}

extension ZooKeeperServers {
    /// Refuses a load that would take over half of what is free of a hard quota on a node above its root.
    fileprivate func checkQuota(_ demand: Demand, _ control: Control) throws {
        let parts = root.split(separator: "/").dropLast()
        for parent in parts.indices.map({ "/" + parts[...$0].joined(separator: "/") }) {
            guard let limits = try? value(of: "/zookeeper/quota\(parent)/zookeeper_limits", control) else { continue }
            let usage = try? value(of: "/zookeeper/quota\(parent)/zookeeper_stats", control)
            let (most, used) = (Self.numbers(in: limits), Self.numbers(in: usage ?? ""))
            let nodes = Double(demand.plan.mostKeys + demand.connections)
            for (limit, count, needed) in [
                ("countHardLimit", "count", nodes), ("byteHardLimit", "bytes", demand.plan.dataBytes),
            ] {
                guard let most = most[limit], needed > Double(most - (used[count] ?? 0)) / 2 else { continue }
                throw TrialError.wouldDisturb(
                    address: demand.plan.connect[0],
                    reason:
                        "\(parent) has a quota (\(limit) \(most), \(used[count] ?? 0) in use), and the load may add "
                        + "\(Int(needed)); half of the rest must stay free, so lower --key-count or --value-size")
            }
        }
    }

    /// Reads pairs such as `count=4,bytes=-1=;countHardLimit=9` or the lines of `conf`. A negative number stands for none.
    static func numbers(in text: String) -> [String: Int] {
        var numbers: [String: Int] = [:]
        for pair in text.split(whereSeparator: { $0 == "," || $0 == ";" || $0.isNewline }) {
            let sides = pair.split(separator: "=")
            if sides.count == 2, let number = Int(sides[1]), number >= 0 { numbers[String(sides[0])] = number }
        }
        return numbers
    }
}

/// Asks a server for `maxClientCnxns`. It answers `conf` only if `4lw.commands.whitelist` names that command.
private final class SettingsQuestion: StreamConnection {
    private let call: Call<Int?>

    init(_ seat: Seat, server: Int, at endpoint: Endpoint, _ call: Call<Int?>) {
        self.call = call
        super.init(seat, server: server, at: endpoint)
    }

    override func begin() { write { $0.write(literal: "conf\r\n") } }

    override func receive(_ input: UnsafeRawBufferPointer) throws(Failure) -> Int {
        let text = String(decoding: input.prefix(1 << 16), as: UTF8.self)
        let lines = text[..<(text.lastIndex(of: "\n") ?? text.startIndex)]
        let limit = ZooKeeperServers.numbers(in: String(lines))["maxClientCnxns"]
        guard limit != nil || text.hasPrefix("conf is not") else { return 0 }
        call.answer(limit)
        return input.count
    }
}

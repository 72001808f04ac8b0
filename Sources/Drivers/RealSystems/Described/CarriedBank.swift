import Banking
import ByteCoding
import ProtocolKit
import SystemFiles

/// The operations of a bank, as the requests of a system file.
struct CarriedBank {
    /// An adapter may open its accounts one by one, so `open` gets one timeout for each so many.
    private static let accountsPerTimeout: UInt64 = 64
    private static let longestOpening = UInt64.seconds(30)

    let carrier: any Carrier
    let evidence: ClientEvidence

    func perform(_ operation: BankOperation, _ call: Call<BankResult>) {
        let request = Self.request(operation)
        if request.verb == .transfer { evidence.writers.add(1, ordering: .relaxed) }
        if operation.isSentOnce { call.restart = nil }
        if case .open(_, let count, _) = operation, count > Self.accountsPerTimeout {
            let timeouts = UInt64(count) / Self.accountsPerTimeout
            let patience = timeouts * min(call.hub.timeout, Self.longestOpening)
            call.patientUntil = call.started + min(patience, Self.longestOpening)
        }
        carrier.send(request, call) { reply in
            guard let result = Self.result(of: operation, in: reply) else {
                return carrier.reject(
                    call, .malformed("the answer lacks its total, or a whole number for each balance"))
            }
            if request.verb == .transfer, result == .committed { evidence.noteCommit() }
            if case .open(1..., 2..., _) = operation, result == .committed { return answerIfFirstAccountIsKept(call) }
            call.answer(result)
        }
    }

    /// A load may open its accounts in several ranges. An adapter that starts afresh with each would seem to lose money.
    private func answerIfFirstAccountIsKept(_ call: Call<BankResult>) {
        let read = BankOperation.balances(first: 0, count: 1)
        let mistake = "account 0 couldn't be read after a further 'open', which must leave other accounts alone"
        let node = call.adapter ?? 0
        call.onFailure = { [hub = call.hub] _ in hub.note(mistake, of: node) }
        carrier.send(Self.request(read), call) { reply in
            guard case .values(let balances)? = Self.result(of: read, in: reply), balances != [0] else {
                return call.fail(.malformed(mistake))
            }
            call.answer(.committed)
        }
    }

    static func request(_ operation: BankOperation) -> Request {
        let (verb, fields): (SystemFile.Verb, String) =
            switch operation {
            case .open(let first, let count, let balance):
                (.open, #","first":\#(first),"count":\#(count),"balance":\#(balance)"#)
            // An id has more bits than a number in JavaScript.
            case .transfer(let id, let from, let to, _, let amount):
                (.transfer, #","id":"\#(id)","from":\#(from),"to":\#(to),"amount":\#(amount)"#)
            case .balances(let first, let count): (.balances, #","first":\#(first),"count":\#(count)"#)
            case .audit: (.audit, "")
            }
        var request = Request(verb, value: Bytes(fields))
        request.isRead = verb == .balances || verb == .audit
        return request
    }

    /// Nil if the reply doesn't fit.
    static func result(of operation: BankOperation, in reply: Reply) -> BankResult? {
        switch (operation, reply) {
        case (.open, .done), (.transfer, .done): .committed
        case (.transfer, .conflict): .aborted(.insufficientFunds)
        case (.transfer, .missing): .aborted(.noSuchAccount)
        case (.transfer, .aborted): .aborted(.lockConflict)
        case (.audit, .done(let body)): body.withUnsafeBytes { JSONValue($0)?["total"]?.integer }.map { .values([$0]) }
        case (.balances(_, let count), .done(let body)): balances(in: body, count: Int(count)).map(BankResult.values)
        default: nil
        }
    }

    private static func balances(in body: Bytes, count: Int) -> [Int64]? {
        let all = body.withUnsafeBytes { JSONValue($0)?["balances"]?.elements.map(\.integer) } ?? []
        return all.count == count && !all.contains(nil) ? all.compactMap(\.self) : nil
    }
}

extension BankService: DescribedService {
    static func promise(named name: String) -> TransactionPromise? {
        switch name {
        // An audit can't tell a snapshot from a stronger level.
        case "isolated": TransactionPromise(atomicity: .atomic, isolation: .snapshot)
        case "atomic": TransactionPromise(atomicity: .atomic, isolation: .readUncommitted)
        case "compensated": TransactionPromise(atomicity: .compensated, isolation: .readUncommitted)
        default: nil
        }
    }

    static func client(_ carrier: any Carrier, of servers: DescribedServers, _: TransactionPromise, seed: UInt64)
        -> Client
    {
        CarriedBank(carrier: carrier, evidence: servers.evidence).perform
    }
}

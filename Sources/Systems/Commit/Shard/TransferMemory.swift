import ByteCoding
import ProtocolKit

/// The outcomes of recent transfers from this participant's accounts. They are used to answer clients that lost a
/// reply, and to refuse duplicate ids.
///
/// The upper half of an id identifies the user, and the lower half is a sequence number. A sliding window holds each
/// user's newest 64 numbers, like IPsec's anti-replay window (RFC 4303, section 3.4.3). The id 0 is anonymous.
///
/// Users are evicted in the order of their arrival. Their ids stay unusable (``ForgottenUsers``), and they can go on
/// with higher sequence numbers.
struct TransferMemory: Sendable {
    /// The state of an id. The raw value is sent as the result of a read.
    enum Standing: Int64 {
        /// No transfer has used the id.
        case unused
        case committed
        /// The id was cancelled before it was used, and can't be used any more.
        case givenUp
        /// A transfer with this id is in doubt.
        case pending
        /// The id is older than the window, or its user may have been evicted.
        case forgotten
    }

    private struct User {
        /// The upper half of the user's ids.
        var number: UInt32
        /// The user's highest sequence number so far.
        var newest: UInt32
        /// Bitmaps of the committed and the cancelled ids in the window; bit 0 is the newest. If an id is in both,
        /// its outcome may have been evicted.
        var committed: UInt64
        var givenUp: UInt64

        static let window = UInt32(64)
    }

    private var users: [User] = []
    private var places: [UInt32: Int] = [:]
    /// The slot to evict next, once the limit is reached.
    private var next = 0
    private var forgotten: ForgottenUsers
    /// Whether there were transfers of users that neither the table nor ``forgotten`` lists, as in the checkpoints of
    /// released revisions. Such a user's outcomes are unknown, but it may go on: refusing it would refuse every newcomer.
    private var hasUnlisted = false
    /// The maximum number of users to remember.
    private let limit: Int

    init(limit: Int = 1 << 16) {
        self.limit = limit
        forgotten = ForgottenUsers(limit: limit)
    }

    private static func split(_ id: UInt64) -> (user: UInt32, count: UInt32) {
        (UInt32(truncatingIfNeeded: id >> 32), UInt32(truncatingIfNeeded: id))
    }

    func standing(of id: UInt64) -> Standing {
        let (user, count) = Self.split(id)
        guard let place = places[user] else {
            return hasUnlisted || forgotten.newest(of: user).map { count <= $0 } == true ? .forgotten : .unused
        }
        guard count <= users[place].newest else { return .unused }
        let age = users[place].newest - count
        guard age < User.window else { return .forgotten }
        let bit = UInt64(1) << UInt64(age)
        if users[place].committed & users[place].givenUp & bit != 0 { return .forgotten }
        return users[place].committed & bit != 0 ? .committed : users[place].givenUp & bit != 0 ? .givenUp : .unused
    }

    /// Why an id can't be used; nil if it can.
    func objection(to id: UInt64) -> AbortReason? {
        guard id != 0 else { return nil }
        let (user, count) = Self.split(id)
        if places[user] == nil, forgotten.newest(of: user).map({ count > $0 }) ?? true { return nil }
        switch standing(of: id) {
        case .unused: return nil
        case .forgotten: return .forgotten
        case .committed, .givenUp, .pending: return .duplicate
        }
    }

    /// Records that a transfer has committed, or never will.
    mutating func note(_ id: UInt64, committed: Bool) {
        guard id != 0 else { return }
        let (user, count) = Self.split(id)
        let place = places[user] ?? add(newcomer(user, first: count))
        if count > users[place].newest {
            let step = UInt64(count - users[place].newest)
            users[place].committed <<= step
            users[place].givenUp <<= step
            users[place].newest = count
        }
        let age = users[place].newest - count
        guard age < User.window else { return }
        let bit = UInt64(1) << UInt64(age)
        if committed {
            users[place].committed |= bit
            users[place].givenUp &= ~bit
        } else {
            users[place].givenUp |= bit
        }
    }

    /// The window of a user that isn't in the table. If the user was evicted, it ends at the newest forgotten id.
    private func newcomer(_ user: UInt32, first count: UInt32) -> User {
        if hasUnlisted {
            let newest = max(count, forgotten.newest(of: user) ?? 0)
            return User(number: user, newest: newest, committed: .max, givenUp: .max)
        }
        guard let newest = forgotten.newest(of: user) else {
            return User(number: user, newest: 0, committed: 0, givenUp: 0)
        }
        return User(number: user, newest: newest, committed: .max, givenUp: .max)
    }

    private mutating func add(_ user: User) -> Int {
        var place = users.count
        if place < limit {
            users.append(user)
        } else {
            place = next
            places[users[place].number] = nil
            forgotten.insert(users[place].number, upTo: users[place].newest)
            users[place] = user
            next = (next + 1) % limit
        }
        places[user.number] = place
        return place
    }

    // MARK: Checkpoints

    /// The bits of a checkpoint's first byte: there are unlisted users; a list of evicted users follows.
    private static let (unlisted, listed): (UInt8, UInt8) = (1, 2)

    func write(into writer: inout ByteWriter) {
        writer.write((hasUnlisted ? Self.unlisted : 0) | (forgotten.isEmpty ? 0 : Self.listed))
        if !forgotten.isEmpty { forgotten.write(into: &writer) }
        writer.write(UInt32(next), UInt32(users.count))
        for user in users { writer.write(user.number, user.newest, user.committed, user.givenUp) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        let code = try reader.read(UInt8.self)
        guard code <= Self.unlisted | Self.listed else {
            throw .unknownTag(what: "record of evicted users", value: UInt64(code))
        }
        hasUnlisted = code & Self.unlisted != 0
        if code & Self.listed != 0 { try forgotten.restore(from: &reader) }
        next = Int(try reader.read(UInt32.self)) % limit
        for _ in 0..<(try reader.readCount(limit: limit, of: "number of users")) {
            let user = try User(
                number: reader.read(), newest: reader.read(), committed: reader.read(), givenUp: reader.read())
            places[user.number] = users.count
            users.append(user)
        }
    }
}

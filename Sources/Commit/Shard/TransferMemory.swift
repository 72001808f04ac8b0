import ByteCoding
import ProtocolKit

/// The outcomes of recent transfers from this participant's accounts. They are used to answer clients that lost a
/// reply, and to refuse duplicate ids.
///
/// The upper half of an id identifies the user, and the lower half is a sequence number. A sliding window holds each
/// user's newest 64 numbers, like IPsec's anti-replay window (RFC 4303, section 3.4.3). The id 0 is anonymous.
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
    private var hasForgotten = false
    /// The maximum number of users to remember.
    private let limit: Int

    init(limit: Int = 1 << 16) { self.limit = limit }

    private static func split(_ id: UInt64) -> (user: UInt32, count: UInt32) {
        (UInt32(truncatingIfNeeded: id >> 32), UInt32(truncatingIfNeeded: id))
    }

    func standing(of id: UInt64) -> Standing {
        let (user, count) = Self.split(id)
        guard let place = places[user] else { return hasForgotten ? .forgotten : .unused }
        guard count <= users[place].newest else { return .unused }
        let age = users[place].newest - count
        guard age < User.window else { return .forgotten }
        let bit = UInt64(1) << UInt64(age)
        if users[place].committed & users[place].givenUp & bit != 0 { return .forgotten }
        return users[place].committed & bit != 0 ? .committed : users[place].givenUp & bit != 0 ? .givenUp : .unused
    }

    /// Whether an id can no longer be used.
    func isSpent(_ id: UInt64) -> Bool {
        guard id != 0, places[Self.split(id).user] != nil else { return false }
        return standing(of: id) != .unused
    }

    /// Records that a transfer has committed, or never will.
    mutating func note(_ id: UInt64, committed: Bool) {
        guard id != 0 else { return }
        let (user, count) = Self.split(id)
        // This user may have been evicted earlier, and the outcomes of its older ids with it.
        let unknown: UInt64 = hasForgotten ? ~1 : 0
        let place = places[user] ?? add(User(number: user, newest: count, committed: unknown, givenUp: unknown))
        if count > users[place].newest {
            let step = UInt64(count - users[place].newest)
            users[place].committed <<= step
            users[place].givenUp <<= step
            users[place].newest = count
        }
        let age = users[place].newest - count
        guard age < User.window else { return }
        if committed {
            users[place].committed |= 1 << UInt64(age)
        } else {
            users[place].givenUp |= 1 << UInt64(age)
        }
    }

    private mutating func add(_ user: User) -> Int {
        var place = users.count
        if place < limit {
            users.append(user)
        } else {
            place = next
            places[users[place].number] = nil
            users[place] = user
            next = (next + 1) % limit
            hasForgotten = true
        }
        places[user.number] = place
        return place
    }

    // MARK: Checkpoints

    func write(into writer: inout ByteWriter) {
        writer.write(hasForgotten, UInt32(next), UInt32(users.count))
        for user in users { writer.write(user.number, user.newest, user.committed, user.givenUp) }
    }

    mutating func restore(from reader: inout ByteReader) throws(WireError) {
        hasForgotten = try reader.readBool()
        next = Int(try reader.read(UInt32.self)) % limit
        for _ in 0..<(try reader.readCount(limit: limit, of: "number of users")) {
            let user = try User(
                number: reader.read(), newest: reader.read(), committed: reader.read(), givenUp: reader.read())
            places[user.number] = users.count
            users.append(user)
        }
    }
}

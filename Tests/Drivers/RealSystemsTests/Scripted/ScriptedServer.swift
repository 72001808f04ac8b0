import Foundation
import Glibc
import LoopbackRuntime
import Synchronization

/// A peer that takes one connection, and answers with given bytes when given bytes have arrived.
final class ScriptedServer: Sendable {
    enum Step: Sendable {
        /// Waits until the input since the last such step has these bytes.
        case expect([UInt8])
        /// Sends the bytes one by one, so that the driver sees answers in pieces.
        case send([UInt8])
        case close

        static func expect(_ text: String) -> Step { .expect(Array(text.utf8)) }
        static func send(_ text: String) -> Step { .send(Array(text.utf8)) }
    }

    let address: SocketAddress
    private let unmet: Mutex<Int>

    /// The number of expectations that the driver hasn't met.
    var unmetExpectations: Int { unmet.withLock { $0 } }

    init(_ steps: [Step]) throws {
        let listener = try Socket.listen(on: .anyLoopback)
        address = listener.address
        unmet = Mutex(steps.count { if case .expect = $0 { true } else { false } })
        Thread.detachNewThread { [self] in
            defer { Glibc.close(listener.fd) }
            guard Self.isReadable(listener.fd), let connection = Socket.accept(listener.fd) else { return }
            defer { Glibc.close(connection) }
            play(steps, on: connection)
        }
    }

    private func play(_ steps: [Step], on connection: Int32) {
        var input: [UInt8] = []
        for step in steps {
            switch step {
            case .expect(let bytes):
                while input.firstRange(of: bytes) == nil {
                    guard let more = Self.read(connection) else { return }
                    input += more
                }
                input.removeFirst(input.firstRange(of: bytes)?.upperBound ?? 0)
                unmet.withLock { $0 -= 1 }
            case .send(let bytes):
                for byte in bytes { _ = Glibc.send(connection, [byte], 1, Int32(MSG_NOSIGNAL)) }
            case .close: shutdown(connection, Int32(SHUT_WR))
            }
        }
        while Self.read(connection) != nil {}
    }

    private static func isReadable(_ socket: Int32) -> Bool {
        var watched = pollfd(fd: socket, events: Int16(POLLIN), revents: 0)
        return poll(&watched, 1, 60_000) == 1
    }

    private static func read(_ socket: Int32) -> [UInt8]? {
        var buffer = [UInt8](repeating: 0, count: 4_096)
        guard isReadable(socket), case let count = Glibc.read(socket, &buffer, 4_096), count > 0 else { return nil }
        return Array(buffer.prefix(count))
    }
}

extension FixedWidthInteger {
    /// The number in network order.
    var wire: [UInt8] { withUnsafeBytes(of: bigEndian, Array.init) }
}

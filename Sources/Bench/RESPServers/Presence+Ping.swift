import LoopbackRuntime
import Measurement
import Records

extension Presence {
    /// Looks at a server of the Redis protocol.
    package init(pinging address: SocketAddress) {
        do {
            let connection = try ControlConnection(to: address, timeoutNanoseconds: .seconds(1))
            let answer = try connection.ask(["PING"], timeoutNanoseconds: .seconds(1))
            self = answer == .simple("PONG") ? .serving : .refusing
        } catch {
            self.init(after: error)
        }
    }

    /// Sees only whether a port is open, for a server of any protocol.
    package init(connectingTo address: SocketAddress) {
        do {
            _ = try ControlConnection(to: address, timeoutNanoseconds: .seconds(1))
            self = .serving
        } catch {
            self.init(after: error)
        }
    }

    private init(after error: RuntimeError) {
        if case .noAnswer = error {
            self = .silent
        } else {
            self = ServerErrorRecord.isClosedPort("\(error)") ? .closed : .refusing
        }
    }
}

import Deployments
import LoopbackRuntime
import Measurement
import Records

extension PresenceProbe {
    /// For a server of the Redis protocol.
    package init(pinging address: SocketAddress) {
        self.init(at: address) { connection throws(RuntimeError) in
            try connection.ask(["PING"], timeoutNanoseconds: .seconds(1)) == .simple("PONG")
        }
    }

    /// For a server of any protocol. It sees only whether the port is open.
    package init(connectingTo address: SocketAddress) { self.init(at: address) { _ in true } }

    private init(
        at address: SocketAddress, serves: @escaping @Sendable (ControlConnection) throws(RuntimeError) -> Bool
    ) {
        self.init { _ in
            do throws(RuntimeError) {
                return try serves(ControlConnection(to: address, timeoutNanoseconds: .seconds(1)))
                    ? .serving : .refusing
            } catch .noAnswer {
                return .silent
            } catch {
                return ServerErrorRecord.isClosedPort("\(error)") ? .closed : .refusing
            }
        }
    }
}

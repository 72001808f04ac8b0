import Consensus
import KeyValue
import LoadGeneration
import LoopbackRuntime
import ProtocolKit

extension CompiledLoad {
    /// The load for servers of the Redis protocol that run elsewhere. They promise what the single server does.
    @inline(never)
    package static func lean() -> CompiledLoad {
        CompiledLoad(LeanService.self) { options, settings in
            let driver = ClientHost.driver(for: UnreplicatedSystem.self, settings) {
                _, members, preferred, timeout, _ in
                LeanClient(members: members, preferred: preferred, timeoutNanoseconds: timeout)
            }
            return (driver, try UnreplicatedSystem.make(options, mutation: nil).promise)
        }
    }
}

import LoopbackRuntime
import ProtocolKit
import Records

extension TimedFault {
    /// Whether real runs support the fault.
    var isForRealNodes: Bool { (try? fault(leader: NodeID(0)))?.isForRealNodes ?? false }
}

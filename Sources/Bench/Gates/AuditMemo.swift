import ProtocolKit
import Records

/// The audits that a gate has made. They are deterministic, so its checks share them.
package final class AuditMemo {
    private var known: [String: [CostAuditRecord]] = [:]

    package init() {}

    func audits(of variant: Variant, nodes: [Int], make: () throws -> [CostAuditRecord]) rethrows -> [CostAuditRecord] {
        let key = "\(variant) \(nodes)"
        let audits = try known[key] ?? make()
        known[key] = audits
        return audits
    }
}

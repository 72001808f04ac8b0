import InputFiles
import ProtocolKit
import Records

// 'for' ends a cut or a delay with a heal, and that ends all of them.
extension MatrixExpansion {
    /// Lets faults that end together share a heal, and refuses one that would end another fault early.
    ///
    /// - Parameter given: the occurrences of each fault that the user has written.
    static func joinHeals(of given: [[Placed<TimedFault>]]) throws(ScenarioError) -> [Placed<TimedFault>] {
        // Faults with cues are in their order, and the times of the others decide.
        let isTimed = given.joined().allSatisfy { $0.value.cue == nil }
        var events = given.enumerated().flatMap { number, faults in faults.map { (number: number, fault: $0) } }
        if isTimed { events.sort { $0.fault.value.afterNanoseconds < $1.fault.value.afterNanoseconds } }
        var inForce: [Int] = []
        var joined: [Placed<TimedFault>] = []
        for (number, fault) in events {
            let own = given[number]
            if fault.value.form == .heal, own.count == 2, fault.value.origin == nil {
                guard inForce.contains(number) else { continue }
                let lasting = inForce.first { other in
                    let end = given[other].dropFirst().last?.value.afterNanoseconds
                    return other != number && !(isTimed && end == fault.value.afterNanoseconds)
                }
                if let lasting {
                    throw ScenarioError(
                        "'\(own[0].value.text)' ends with a heal, which would end '\(given[lasting][0].value.text)' too; "
                            + "let both end at the same time, or one before the other begins", at: fault.place)
                }
            }
            switch fault.value.form {
            case .partition, .oneWay, .delay: inForce.append(number)
            case .heal: inForce = []
            default: break
            }
            joined.append(fault)
        }
        return joined
    }
}

/// How long building and changing a function take.
struct ChangeTimes {
    let build: UInt64
    let add: UInt64
    let remove: UInt64
    /// Allocations of one build; nil if the allocator isn't counted.
    let allocations: PlacementTrial.Allocations?

    /// The time after which no further repetition starts.
    private static var budgetNanoseconds: UInt64 { 2_000_000_000 }

    /// Measures the median times to build a function and to add and remove a node, over at most the plan's repetitions.
    ///
    /// The node is added to and removed from one value that nothing else refers to, so nothing is copied.
    static func measure<Function: PlacementFunction>(
        _: Function.Type, _ configuration: Function.Configuration, _ order: PlacementTrial.Order
    ) throws(PlacementError) -> (function: Function, times: ChangeTimes) {
        let (initial, newcomer) = order.plan.roster
        let before = order.allocations()
        let (function, first) = try timed { () throws(PlacementError) in
            try Function(nodes: initial, configuration: configuration)
        }
        let allocations = order.allocations().flatMap { after in before.map { after.since($0) } }
        var changing = try Function(nodes: initial, configuration: configuration)
        var (builds, adds, removes) = ([first], [UInt64](), [UInt64]())
        let start = monotonicNanoseconds()
        for repetition in 0..<order.plan.repetitions {
            if repetition > 0, monotonicNanoseconds() - start > budgetNanoseconds { break }
            adds.append(try timed { () throws(PlacementError) in try changing.add(newcomer) }.nanoseconds)
            removes.append(try timed { () throws(PlacementError) in try changing.remove(newcomer.id) }.nanoseconds)
            if repetition > 0 {
                builds.append(
                    try timed { () throws(PlacementError) in
                        _ = try Function(nodes: initial, configuration: configuration)
                    }.nanoseconds)
            }
        }
        let times = ChangeTimes(
            build: median(builds), add: median(adds), remove: median(removes), allocations: allocations)
        return (function, times)
    }

    private static func timed<Value>(
        _ work: () throws(PlacementError) -> Value
    ) throws(PlacementError) -> (value: Value, nanoseconds: UInt64) {
        let start = monotonicNanoseconds()
        let value = try work()
        return (value, monotonicNanoseconds() - start)
    }

    @inline(never)
    private static func median(_ times: [UInt64]) -> UInt64 { times.sorted()[times.count / 2] }
}

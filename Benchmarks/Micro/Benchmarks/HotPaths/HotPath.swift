import Benchmark

/// An operation that can be benchmarked in a loop.
protocol HotPath: ~Copyable {
    /// Prepares for `run`; untimed.
    mutating func prepare() throws
    /// Runs the operation `count` times. The loop is here so that it is compiled together with its body.
    mutating func run(_ count: Int) throws
    /// Cleans up after `run`; untimed.
    mutating func finish() throws
}

extension HotPath where Self: ~Copyable {
    mutating func prepare() throws {}
    mutating func finish() throws {}
}

extension BenchmarkMetric {
    /// Per thousand, since a sample is an integer and some operations allocate less than once.
    static let allocationsPerThousand = BenchmarkMetric.custom("Allocations per 1000", useScalingFactor: false)
}

/// Holds a benchmark's state between samples.
final class Bench<Path: HotPath & ~Copyable> {
    private var path: Path

    init(_ path: consuming Path) {
        self.path = path
    }

    func sample(_ benchmark: Benchmark, count: Int) throws {
        try path.prepare()
        benchmark.startMeasurement()
        try path.run(count)
        benchmark.stopMeasurement()
        try path.finish()
    }

    func countAllocations(_ benchmark: Benchmark, count: Int) throws {
        try path.prepare()
        let before = AllocationCount.read()
        try path.run(count)
        let after = AllocationCount.read()
        try path.finish()
        guard let before, let after else { return }
        benchmark.measurement(.allocationsPerThousand, Int(after - before) * 1_000 / count)
    }
}

/// Registers a benchmark. A sample is `scale` operations. Reading the allocator's counters flushes its caches, so
/// allocations are counted in separate runs, one for every sixteen timed runs.
func measure<Path: HotPath & ~Copyable>(
    _ name: String, scale: BenchmarkScalingFactor = .kilo, seconds: Int = 2, _ make: @escaping () throws -> Path
) {
    var bench: Bench<Path>?
    Benchmark(
        name,
        configuration: .init(
            metrics: [.wallClock, .throughput, .allocationsPerThousand], warmupIterations: 3, scalingFactor: scale,
            maxDuration: .seconds(seconds), maxIterations: 100_000),
        closure: { (benchmark: Benchmark) throws -> Void in
            let running = try bench ?? Bench(try make())
            bench = running
            try running.sample(benchmark, count: scale.rawValue)
            if benchmark.currentIteration % 16 == 3 {
                try running.countAllocations(benchmark, count: scale.rawValue)
            }
        },
        teardown: { bench = nil })
}

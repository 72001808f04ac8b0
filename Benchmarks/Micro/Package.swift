// swift-tools-version: 6.2
import PackageDescription

// A separate package, so that users of coordbench's libraries don't inherit the benchmark framework.
let package = Package(
    name: "coordbench-micro",
    dependencies: [
        .package(name: "coordbench", path: "../.."),
        // Disable its traits: they replace malloc and the runtime's reference counting with slower versions.
        .package(url: "https://github.com/ordo-one/benchmark", from: "1.38.1", traits: []),
    ],
    targets: [
        .systemLibrary(name: "CAllocator", pkgConfig: "jemalloc", providers: [.apt(["libjemalloc-dev"])]),
        .executableTarget(
            name: "HotPaths",
            dependencies: [
                "CAllocator",
                .product(name: "CoordbenchKit", package: "coordbench"),
                .product(name: "Benchmark", package: "benchmark"),
            ],
            path: "Benchmarks/HotPaths",
            plugins: [.plugin(name: "BenchmarkPlugin", package: "benchmark")]),
        // The locks of the papers in plain C, and a program that compares them with `ThreadLocks`.
        .target(name: "CPaperLocks"),
        .executableTarget(
            name: "locks-against-c",
            dependencies: ["CPaperLocks", .product(name: "ThreadLocks", package: "coordbench")],
            path: "Sources/LocksAgainstC"),
        // Placement functions of the papers in plain C, and a program that compares them with `Placement`.
        .target(name: "CPaperPlacement"),
        .executableTarget(
            name: "placement-against-c",
            dependencies: ["CPaperPlacement", .product(name: "CoordbenchKit", package: "coordbench")],
            path: "Sources/PlacementAgainstC"),
    ],
    swiftLanguageModes: [.v6]
)

// swift-tools-version: 6.2
import PackageDescription

// `Tests/run` sets this. It optimises the algorithms, which hinders a debugger.
let isTestBuild = Context.environment["COORDBENCH_TEST_BUILD"] == "1"
// `.ci/run` allows no warning in the sources. A user's newer compiler may have new ones.
let isStrict = Context.environment["COORDBENCH_STRICT"] == "1"
// `Packaging/build` keeps the compiler's checks of its own output.
let isVerified = Context.environment["COORDBENCH_VERIFY"] == "1"

/// Flags that shorten the build. The shares are of the processor time for one module, without the flag.
let quick =
    [
        // An unoptimised module is parsed and checked once, not twice: a tenth.
        "-no-emit-module-separately-wmo",
        // Functions that files share are compiled once: a sixth.
        "-Xfrontend", "-enable-single-module-llvm-emission",
    ]
    // LLVM doesn't verify the compiler's output: a sixth.
    + (isVerified ? [] : ["-Xfrontend", "-disable-llvm-verify"])

/// Flags for code that is timed.
let speed = [
    // `Benchmarks/run` passes -Onone for other packages' code, and only a flag of the frontend overrides that.
    "-Xfrontend", "-O",
    // Protocol, runtime and load generator are modules of their own, and a step is only fast if optimised across them.
    "-cross-module-optimization",
    // These checks would cost a tenth of the throughput. Debug builds and tests keep them.
    "-enforce-exclusivity=unchecked",
    // With type layouts, each copy of an effect or a log record goes through its type's metadata.
    "-Xfrontend", "-disable-type-layout",
]

/// The settings of a test target. `Tests/run` optimises some, and keeps their assertions.
func testSettings(isOptimised: Bool) -> [SwiftSetting] {
    guard isTestBuild else { return [] }
    // Optimising across modules needs whole ones. So does `quick`.
    let whole = ["-whole-module-optimization", "-disable-batch-mode", "-num-threads", "2"] + quick
    let checked = ["-Osize", "-cross-module-optimization", "-assert-config", "Debug"]
    return [.unsafeFlags(whole + (isOptimised ? checked : []), .when(configuration: .debug))]
}

/// The settings of a module. Since Swift 6.2, a package with such flags can be a dependency.
func settings(release flags: [String], isOptimisedInTests: Bool) -> [SwiftSetting] {
    [.unsafeFlags(flags + quick, .when(configuration: .release))] + testSettings(isOptimised: isOptimisedInTests)
        + (isStrict ? [.treatAllWarnings(as: .error)] : [])
}

/// Code that runs during a trial's window.
let timed = settings(release: speed, isOptimisedInTests: true)
/// The same, where optimising for the tests would take longer than it saves.
let timedInRelease = settings(release: speed, isOptimisedInTests: false)
/// Drivers spend their time in the kernel, and inlining their many closures would double their build.
let drivers = settings(release: ["-Xfrontend", "-Osize", "-enforce-exclusivity=unchecked"], isOptimisedInTests: false)
/// Code that is never timed isn't optimised, which shortens the build.
let untimed = settings(release: ["-Onone"], isOptimisedInTests: false)
let tests = testSettings(isOptimised: false)
let optimisedTests = testSettings(isOptimised: true)

// The folders of `Sources` are layers; see Documentation/architecture.md. Imports must match the dependency lists.
let package = Package(
    name: "coordbench",
    products: [
        .executable(name: "coordbench", targets: ["coordbench"]),
        .library(
            name: "CoordbenchKit",
            targets: [
                "ByteCoding", "Measurement", "Statistics", "Workload", "Verification", "RESP", "ProtocolKit",
                "KeyValue", "Replication", "ThreadLocks", "Placement", "Consensus", "Locks", "LockServices", "Commit",
                "Isolation", "Transactions", "Routing", "Simulation", "LoopbackRuntime",
                "Harness", "Analysis", "Reporting",
            ]),
        // Only the thread locks. The second product was released with `ProtocolKit` below it, which its users may import.
        .library(name: "ThreadLocksAlone", targets: ["ThreadLocks"]),
        .library(name: "ThreadLocks", targets: ["ThreadLocks", "ProtocolKit"]),
        // The command line and the libraries for custom systems; see Documentation/examples/own-system.
        .library(
            name: "CoordbenchCommand",
            targets: [
                "ByteCoding", "CoordbenchCommand", "Harness", "KeyValue", "LoopbackRuntime", "ProtocolKit",
                "Replication", "ThreadLocks", "Verification",
            ]),
        // The parsers of external input, for `Benchmarks/Fuzzing`.
        .library(name: "FuzzTargets", targets: ["FuzzTargets"]),
    ],
    dependencies: [
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.5.0"),
        .package(url: "https://github.com/jpsim/Yams", from: "6.0.0"),
    ],
    targets: [
        .target(name: "CLinux", path: "Sources/Base/CLinux"),
        .target(name: "CKeeper", path: "Sources/Base/CKeeper"),
        .systemLibrary(
            name: "CJemalloc", path: "Sources/Base/CJemalloc", pkgConfig: "jemalloc",
            providers: [.apt(["libjemalloc-dev"])]),
        .systemLibrary(name: "CZlib", path: "Sources/Base/CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(
            name: "CClientLibraries", path: "Sources/Base/CClientLibraries",
            providers: [.apt(["libnghttp2-dev", "libpq-dev", "libssl-dev"])]),
        .systemLibrary(name: "CCrypto", path: "Sources/Base/CCrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CSeccomp", path: "Sources/Base/CSeccomp"),
        .target(name: "ByteCoding", dependencies: ["CLinux"], path: "Sources/Base/ByteCoding", swiftSettings: timed),
        .target(name: "Measurement", dependencies: ["CLinux"], path: "Sources/Base/Measurement", swiftSettings: timed),
        .target(name: "Statistics", path: "Sources/Base/Statistics", swiftSettings: timed),
        .target(name: "UserText", path: "Sources/Base/UserText", swiftSettings: timedInRelease),
        .target(name: "Workload", dependencies: ["UserText"], path: "Sources/Base/Workload", swiftSettings: timed),
        .target(
            name: "Verification", dependencies: ["UserText"], path: "Sources/Contract/Verification",
            swiftSettings: timed),
        .target(
            name: "Isolation", dependencies: ["UserText", "Verification"], path: "Sources/Contract/Isolation",
            swiftSettings: timedInRelease),
        .target(name: "RESP", dependencies: ["ByteCoding"], path: "Sources/Base/RESP", swiftSettings: timed),
        .target(name: "KeySlots", path: "Sources/Base/KeySlots", swiftSettings: timed),
        .target(name: "Variants", path: "Sources/Contract/Variants", swiftSettings: timedInRelease),
        .target(
            name: "ProtocolKit",
            dependencies: ["ByteCoding", "RESP", "UserText", "Variants", "Verification", "Workload"],
            path: "Sources/Contract/ProtocolKit", swiftSettings: timed),
        .target(
            name: "KeyValue", dependencies: ["ByteCoding", "ProtocolKit", "RESP", "Verification", "Workload"],
            path: "Sources/Services/KeyValue", swiftSettings: timed),
        .target(
            name: "Locking", dependencies: ["ByteCoding", "ProtocolKit", "Verification", "Workload"],
            path: "Sources/Services/Locking", swiftSettings: timed),
        .target(
            name: "Banking", dependencies: ["ByteCoding", "ProtocolKit", "Verification", "Workload"],
            path: "Sources/Services/Banking", swiftSettings: timed),
        .target(
            name: "Watching", dependencies: ["ByteCoding", "ProtocolKit", "Verification", "Workload"],
            path: "Sources/Services/Watching", swiftSettings: timedInRelease),
        .target(
            name: "Transactional",
            dependencies: ["ByteCoding", "Isolation", "ProtocolKit", "Verification", "Workload"],
            path: "Sources/Services/Transactional", swiftSettings: timed),
        .target(
            name: "Replication", dependencies: ["ByteCoding", "ProtocolKit", "Verification", "Workload"],
            path: "Sources/Systems/Replication", swiftSettings: timed),
        .target(
            name: "ThreadLocks", dependencies: ["CLinux", "Variants", "Workload"], path: "Sources/Systems/ThreadLocks",
            swiftSettings: timedInRelease),
        .target(
            name: "Placement", dependencies: ["KeySlots", "Measurement", "ProtocolKit", "Workload"],
            path: "Sources/Systems/Placement",
            swiftSettings: timed),
        .target(
            name: "Consensus",
            dependencies: [
                "ByteCoding", "KeyValue", "Placement", "ProtocolKit", "RESP", "Replication", "Verification", "Workload",
            ], path: "Sources/Systems/Consensus", swiftSettings: timed),
        .target(
            name: "Locks", dependencies: ["ByteCoding", "Locking", "ProtocolKit", "RESP"],
            path: "Sources/Systems/Locks", swiftSettings: timed),
        // Redis's lock algorithm. It has a module of its own, because it also runs on real servers.
        .target(
            name: "Redlock", dependencies: ["ByteCoding", "Locking", "ProtocolKit", "RESP", "Workload"],
            path: "Sources/Systems/Redlock", swiftSettings: timed),
        // Locks that build on a replicated service or on several servers.
        .target(
            name: "LockServices",
            dependencies: [
                "ByteCoding", "Consensus", "KeyValue", "Locking", "Locks", "ProtocolKit", "RESP", "Redlock",
                "Replication", "Verification", "Workload",
            ], path: "Sources/Systems/LockServices", swiftSettings: timed),
        .target(
            name: "Commit", dependencies: ["Banking", "ByteCoding", "ProtocolKit", "RESP", "Verification", "Workload"],
            path: "Sources/Systems/Commit", swiftSettings: timed),
        .target(
            name: "Transactions",
            dependencies: [
                "ByteCoding", "Isolation", "ProtocolKit", "RESP", "Transactional", "Verification", "Workload",
            ], path: "Sources/Systems/Transactions", swiftSettings: timed),
        .target(
            name: "Database",
            dependencies: [
                "ByteCoding", "Isolation", "KeyValue", "ProtocolKit", "RESP", "Replication", "Transactions",
                "Verification", "Workload",
            ], path: "Sources/Systems/Database", swiftSettings: timed),
        // Placement at work: load balancers, a store that moves its data, and distributed hash tables.
        .target(
            name: "Routing",
            dependencies: [
                "ByteCoding", "KeyValue", "Placement", "ProtocolKit", "RESP", "Replication", "Verification", "Workload",
            ], path: "Sources/Systems/Routing", swiftSettings: timed),
        .target(
            name: "FileSystem",
            dependencies: [
                "ByteCoding", "Consensus", "Placement", "ProtocolKit", "RESP", "Replication", "Verification",
                "Workload",
            ], path: "Sources/Systems/FileSystem", swiftSettings: timed),
        .target(
            name: "Ledgers",
            dependencies: [
                "ByteCoding", "CCrypto", "KeyValue", "ProtocolKit", "RESP", "Replication", "Verification", "Workload",
            ], path: "Sources/Systems/Ledgers", swiftSettings: timed),
        .target(
            name: "Simulation",
            dependencies: ["ByteCoding", "Measurement", "ProtocolKit", "RESP", "Verification", "Workload"],
            path: "Sources/Runtimes/Simulation", swiftSettings: timed),
        .target(
            name: "LoopbackRuntime",
            dependencies: ["ByteCoding", "CLinux", "Measurement", "ProtocolKit", "RESP", "UserText", "Workload"],
            path: "Sources/Runtimes/LoopbackRuntime", swiftSettings: timed),
        // Brings the data folders of released revisions to the current format.
        .target(
            name: "Migration", dependencies: ["ByteCoding", "LoopbackRuntime", "ProtocolKit", "RESP"],
            path: "Sources/Runtimes/Migration", swiftSettings: untimed),
        // The messages, clocks and addresses of the ranks of an MPI job.
        .target(
            name: "Ranks", dependencies: ["ByteCoding", "LoopbackRuntime", "Measurement"],
            path: "Sources/Runtimes/Ranks", swiftSettings: timedInRelease),
        .target(
            name: "Records",
            dependencies: [
                "ByteCoding", "CZlib", "Measurement", "ProtocolKit", "Statistics", "UserText", "Verification",
                "Workload",
            ], path: "Sources/Bench/Records", swiftSettings: untimed),
        // The timed part of a trial. `Harness` plans trials and looks after their servers.
        .target(
            name: "LoadGeneration",
            dependencies: [
                "ByteCoding", "LoopbackRuntime", "Measurement", "ProtocolKit", "Ranks", "Records", "Simulation",
                "UserText", "Verification", "Workload",
            ], path: "Sources/Bench/LoadGeneration", swiftSettings: timed),
        .target(
            name: "InputFiles", dependencies: ["Records", "UserText", .product(name: "Yams", package: "Yams")],
            path: "Sources/Bench/InputFiles", swiftSettings: untimed),
        .target(
            name: "Deployments",
            dependencies: [
                "CKeeper", "InputFiles", "LoadGeneration", "LoopbackRuntime", "Measurement", "ProtocolKit", "Ranks",
                "Records", "UserText", "Verification", "Workload",
            ], path: "Sources/Bench/Deployments", swiftSettings: untimed),
        .target(
            name: "SystemFiles",
            dependencies: [
                "InputFiles", "ProtocolKit", "Records", "UserText", .product(name: "Yams", package: "Yams"),
            ], path: "Sources/Bench/SystemFiles", swiftSettings: untimed),
        .target(
            name: "Health",
            dependencies: [
                "Deployments", "InputFiles", "LoadGeneration", "LoopbackRuntime", "Measurement", "ProtocolKit",
                "Records", "UserText", "Verification",
            ], path: "Sources/Bench/Health", swiftSettings: untimed),
        .target(
            name: "RESPServers",
            dependencies: [
                "ByteCoding", "Deployments", "LoadGeneration", "LoopbackRuntime", "Measurement", "ProtocolKit", "RESP",
                "Records", "UserText", "Verification",
            ], path: "Sources/Bench/RESPServers", swiftSettings: untimed),
        .target(
            name: "Builds", dependencies: ["Deployments", "InputFiles", "LoadGeneration"], path: "Sources/Bench/Builds",
            swiftSettings: untimed),
        .target(
            name: "Harness",
            dependencies: [
                "Builds", "Deployments", "InputFiles", "LoadGeneration", "LoopbackRuntime", "Measurement", "Migration",
                "Placement", "ProtocolKit", "RESPServers", "Ranks", "Records", "Simulation", "Statistics",
                "SystemFiles",
                "ThreadLocks", "UserText", "Verification", "Workload", .product(name: "Yams", package: "Yams"),
            ], path: "Sources/Bench/Harness", swiftSettings: untimed),

        .target(
            name: "RankJobs",
            dependencies: [
                "ByteCoding", "Harness", "InputFiles", "LoadGeneration", "LoopbackRuntime", "Measurement",
                "ProtocolKit", "Ranks", "Records", "UserText", "Verification", "Workload",
            ], path: "Sources/Bench/RankJobs", swiftSettings: untimed),
        .target(
            name: "Analysis",
            dependencies: [
                "Measurement", "ProtocolKit", "Records", "Statistics", "UserText", "Verification", "Workload",
            ], path: "Sources/Bench/Analysis", swiftSettings: untimed),
        .target(
            name: "Gates",
            dependencies: [
                "Analysis", "Builds", "Harness", "InputFiles", "LoadGeneration", "LoopbackRuntime", "Measurement",
                "ProtocolKit", "Records", "Simulation", "Statistics", "UserText",
                .product(name: "Yams", package: "Yams"),
            ], path: "Sources/Bench/Gates", swiftSettings: untimed),
        .target(
            name: "Reporting",
            dependencies: [
                "Analysis", "Isolation", "Measurement", "ProtocolKit", "Records", "Statistics", "UserText",
                "Verification",
            ], path: "Sources/Bench/Reporting", swiftSettings: untimed),
        .target(
            name: "Torture",
            dependencies: [
                "Analysis", "ByteCoding", "Deployments", "Harness", "InputFiles", "KeyValue", "LoadGeneration",
                "LoopbackRuntime", "Measurement", "ProtocolKit",
                "RESP", "Records", "Reporting", "UserText", "Verification", "Workload",
            ], path: "Sources/Tools/Torture", swiftSettings: untimed),
        .target(
            name: "CoordbenchCommand",
            dependencies: [
                "Analysis", "Builds", "ByteCoding", "CJemalloc", "Deployments", "Gates", "Harness", "Health",
                "InputFiles",
                "Isolation", "LoadGeneration", "LoopbackRuntime", "Measurement", "Placement", "ProtocolKit", "RESP",
                "RESPServers", "RankJobs", "Ranks", "Records", "Reporting", "Simulation", "SystemFiles", "ThreadLocks",
                "Torture", "UserText", "Verification", "Workload",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ], path: "Sources/Tools/CoordbenchCommand", swiftSettings: untimed),
        // The runtimes are specialised for every system. There is one target per family, so that they compile in
        // parallel with each other and with the command, which depends on none of them.
        .target(
            name: "ConsensusRuntimes",
            dependencies: ["Consensus", "KeyValue", "LoadGeneration", "LoopbackRuntime", "ProtocolKit"],
            path: "Sources/Catalogue/ConsensusRuntimes", swiftSettings: timedInRelease),
        .target(
            name: "FileSystemRuntimes", dependencies: ["FileSystem", "LoadGeneration"],
            path: "Sources/Catalogue/FileSystemRuntimes", swiftSettings: timedInRelease),
        .target(
            name: "LockRuntimes", dependencies: ["LoadGeneration", "Locks"], path: "Sources/Catalogue/LockRuntimes",
            swiftSettings: timedInRelease),
        .target(
            name: "LockServiceRuntimes", dependencies: ["LoadGeneration", "LockServices"],
            path: "Sources/Catalogue/LockServiceRuntimes", swiftSettings: timedInRelease),
        .target(
            name: "CommitRuntimes", dependencies: ["Commit", "LoadGeneration"],
            path: "Sources/Catalogue/CommitRuntimes", swiftSettings: timedInRelease),
        .target(
            name: "TransactionRuntimes", dependencies: ["LoadGeneration", "Transactions"],
            path: "Sources/Catalogue/TransactionRuntimes", swiftSettings: timed),
        .target(
            name: "DatabaseRuntimes", dependencies: ["Database", "LoadGeneration"],
            path: "Sources/Catalogue/DatabaseRuntimes", swiftSettings: timedInRelease),
        .target(
            name: "RoutingRuntimes", dependencies: ["LoadGeneration", "Routing"],
            path: "Sources/Catalogue/RoutingRuntimes", swiftSettings: timedInRelease),
        .target(
            name: "LedgerRuntimes", dependencies: ["Ledgers", "LoadGeneration"],
            path: "Sources/Catalogue/LedgerRuntimes", swiftSettings: timedInRelease),
        // The drivers and deployments of etcd, ZooKeeper, Consul, PostgreSQL and Redis.
        .target(
            name: "RealSystems",
            dependencies: [
                "Banking", "ByteCoding", "CClientLibraries", "CKeeper", "CLinux", "CSeccomp", "Deployments", "Health",
                "InputFiles", "Isolation", "KeySlots", "KeyValue", "LoadGeneration", "Locking", "LoopbackRuntime",
                "Measurement", "ProtocolKit", "RESP", "RESPServers", "Ranks", "Records", "Redlock", "SystemFiles",
                "Transactional", "UserText", "Verification", "Watching", "Workload",
            ], path: "Sources/Drivers/RealSystems", swiftSettings: drivers),
        .target(
            name: "Systems",
            dependencies: [
                "Commit", "CommitRuntimes", "Consensus", "ConsensusRuntimes", "Database", "DatabaseRuntimes",
                "FileSystem", "FileSystemRuntimes", "Harness", "LedgerRuntimes", "Ledgers", "LoadGeneration",
                "LockRuntimes", "LockServiceRuntimes", "LockServices", "Locks", "Placement", "ProtocolKit",
                "RESPServers", "RealSystems", "Records", "Routing", "RoutingRuntimes", "ThreadLocks",
                "TransactionRuntimes", "Transactions",
            ], path: "Sources/Catalogue/Systems", swiftSettings: timedInRelease),
        .executableTarget(
            name: "coordbench", dependencies: ["CoordbenchCommand", "InputFiles", "Systems"],
            path: "Sources/Tools/coordbench", swiftSettings: untimed, plugins: ["Distribute"]),
        .plugin(name: "Distribute", capability: .buildTool()),
        .target(
            name: "FuzzTargets",
            dependencies: [
                "Analysis", "ByteCoding", "Gates", "Harness", "InputFiles", "Isolation", "KeyValue", "LoopbackRuntime",
                "Measurement", "ProtocolKit", "RESP", "RealSystems", "Records", "Simulation", "SystemFiles", "Systems",
                "UserText", "Verification", "Workload",
            ], path: "Sources/Tools/FuzzTargets", swiftSettings: timedInRelease),

        // tests
        .target(name: "Tier", path: "Tests/Tier", swiftSettings: timed),
        .testTarget(
            name: "ByteCodingTests", dependencies: ["ByteCoding", "CLinux"], path: "Tests/Base/ByteCodingTests",
            swiftSettings: tests),
        .testTarget(
            name: "MeasurementTests", dependencies: ["Measurement", "Tier"], path: "Tests/Base/MeasurementTests",
            swiftSettings: tests),
        .testTarget(
            name: "StatisticsTests", dependencies: ["Statistics", "Tier", "Workload"],
            path: "Tests/Base/StatisticsTests", exclude: ["Reference"], swiftSettings: tests),
        .testTarget(
            name: "UserTextTests", dependencies: ["UserText"], path: "Tests/Base/UserTextTests", swiftSettings: tests),
        .testTarget(
            name: "WorkloadTests", dependencies: ["Tier", "Workload"], path: "Tests/Base/WorkloadTests",
            swiftSettings: tests),
        .testTarget(
            name: "VerificationTests", dependencies: ["Tier", "Verification", "Workload"],
            path: "Tests/Contract/VerificationTests", swiftSettings: tests),
        .testTarget(
            name: "IsolationTests", dependencies: ["Isolation", "Tier", "Verification", "Workload"],
            path: "Tests/Contract/IsolationTests", swiftSettings: tests),
        .testTarget(
            name: "RESPTests", dependencies: ["ByteCoding", "RESP"], path: "Tests/Base/RESPTests", swiftSettings: tests),
        .testTarget(
            name: "ProtocolKitTests", dependencies: ["ProtocolKit"], path: "Tests/Contract/ProtocolKitTests",
            swiftSettings: tests),
        .testTarget(
            name: "KeyValueTests",
            dependencies: ["ByteCoding", "KeyValue", "ProtocolKit", "RESP", "Tier", "Verification", "Workload"],
            path: "Tests/Services/KeyValueTests", swiftSettings: tests),
        .testTarget(
            name: "FileSystemTests", dependencies: ["ByteCoding", "FileSystem", "ProtocolKit", "RESP", "Workload"],
            path: "Tests/Systems/FileSystemTests", swiftSettings: tests),
        .testTarget(
            name: "ThreadLocksTests", dependencies: ["ProtocolKit", "ThreadLocks", "Tier", "Workload"],
            path: "Tests/Systems/ThreadLocksTests", swiftSettings: tests),
        .testTarget(
            name: "PlacementTests", dependencies: ["Placement", "ProtocolKit", "Tier", "Workload"],
            path: "Tests/Systems/PlacementTests", swiftSettings: tests),
        .testTarget(
            name: "ConsensusTests",
            dependencies: [
                "ByteCoding", "Consensus", "KeyValue", "ProtocolKit", "RESP", "Replication", "Simulation", "Tier",
                "Verification", "Workload",
            ], path: "Tests/Systems/ConsensusTests", swiftSettings: tests),
        .testTarget(
            name: "LocksTests",
            dependencies: [
                "ByteCoding", "Locking", "Locks", "LoopbackRuntime", "ProtocolKit", "RESP", "Simulation", "Tier",
                "Verification", "Workload",
            ], path: "Tests/Systems/LocksTests", swiftSettings: tests),
        .testTarget(
            name: "LockServicesTests",
            dependencies: [
                "ByteCoding", "Deployments", "Harness", "InputFiles", "KeyValue", "LoadGeneration", "LockServices",
                "Locks", "LoopbackRuntime", "Measurement", "ProtocolKit", "RESP", "RESPServers", "Records", "Redlock",
                "Simulation", "Tier", "Workload",
            ], path: "Tests/Systems/LockServicesTests", swiftSettings: tests),
        .testTarget(
            name: "CommitTests",
            dependencies: [
                "Banking", "ByteCoding", "Commit", "ProtocolKit", "RESP", "Simulation", "Tier", "Verification",
                "Workload",
            ], path: "Tests/Systems/CommitTests", swiftSettings: tests),
        .testTarget(
            name: "TransactionsTests",
            dependencies: [
                "ByteCoding", "Isolation", "ProtocolKit", "RESP", "Simulation", "Tier", "Transactional", "Transactions",
                "Verification", "Workload",
            ], path: "Tests/Systems/TransactionsTests", swiftSettings: tests),
        .testTarget(
            name: "DatabaseTests",
            dependencies: [
                "ByteCoding", "Database", "KeyValue", "ProtocolKit", "Transactional", "Transactions", "Workload",
            ],
            path: "Tests/Systems/DatabaseTests", swiftSettings: tests),
        .testTarget(
            name: "RoutingTests",
            dependencies: ["ByteCoding", "KeyValue", "ProtocolKit", "Routing", "Tier", "Variants", "Workload"],
            path: "Tests/Systems/RoutingTests", swiftSettings: tests),
        .testTarget(
            name: "LedgersTests", dependencies: ["ByteCoding", "KeyValue", "Ledgers", "ProtocolKit", "Tier"],
            path: "Tests/Systems/LedgersTests", swiftSettings: tests),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["ByteCoding", "ProtocolKit", "RESP", "Simulation", "Tier", "Verification", "Workload"],
            path: "Tests/Runtimes/SimulationTests", swiftSettings: optimisedTests),
        .testTarget(
            name: "LoopbackRuntimeTests",
            dependencies: [
                "ByteCoding", "Consensus", "KeyValue", "LoopbackRuntime", "Measurement", "ProtocolKit", "RESP", "Tier",
                "Workload",
            ], path: "Tests/Runtimes/LoopbackRuntimeTests", swiftSettings: tests),
        .testTarget(
            name: "MigrationTests",
            dependencies: ["ByteCoding", "LoopbackRuntime", "Migration", "ProtocolKit", "Tier"],
            path: "Tests/Runtimes/MigrationTests", swiftSettings: tests),
        .testTarget(
            name: "RanksTests", dependencies: ["Ranks", "Tier", "Workload"], path: "Tests/Runtimes/RanksTests",
            swiftSettings: tests),
        .testTarget(
            name: "HarnessTests",
            dependencies: [
                "ByteCoding", "Commit", "Consensus", "Deployments", "Harness", "InputFiles", "KeyValue",
                "LoadGeneration", "Locks", "LoopbackRuntime", "Measurement", "ProtocolKit", "RESP", "RESPServers",
                "RankJobs", "Ranks", "Records", "Simulation", "Statistics", "Systems", "ThreadLocks", "Tier",
                "Verification", "Workload",
            ], path: "Tests/Bench/HarnessTests", swiftSettings: tests),
        .testTarget(
            name: "AnalysisTests",
            dependencies: [
                "Analysis", "Gates", "Harness", "InputFiles", "LoadGeneration", "Measurement", "ProtocolKit", "Records",
                "Statistics", "Systems", "Tier", "Verification", "Workload",
            ], path: "Tests/Bench/AnalysisTests", swiftSettings: tests),
        .testTarget(
            name: "ReportingTests",
            dependencies: [
                "Analysis", "Harness", "Measurement", "ProtocolKit", "Records", "Reporting", "Statistics", "Systems",
                "Tier", "UserText", "Verification", "Workload",
            ], path: "Tests/Bench/ReportingTests",
            exclude: ["Golden"], swiftSettings: tests),
        .testTarget(
            name: "RealSystemsTests",
            dependencies: [
                "ByteCoding", "CSeccomp", "Deployments", "Harness", "Health", "InputFiles", "KeyValue",
                "LoadGeneration", "Locking", "LoopbackRuntime", "Measurement", "ProtocolKit", "RealSystems", "Records",
                "SystemFiles", "Tier", "Transactional", "Watching", "Workload",
            ], path: "Tests/Drivers/RealSystemsTests", swiftSettings: tests),
        .testTarget(
            name: "FuzzTargetsTests",
            dependencies: [
                "Analysis", "ByteCoding", "FuzzTargets", "Harness", "KeyValue", "LoopbackRuntime", "Measurement",
                "ProtocolKit", "RESP", "Records", "Simulation", "Systems", "Tier", "Workload",
            ], path: "Tests/Tools/FuzzTargetsTests",
            exclude: ["Corpus"], swiftSettings: tests),
        .testTarget(
            name: "CommandTests",
            dependencies: [
                "Analysis", "Builds", "ByteCoding", "Consensus", "CoordbenchCommand", "Deployments", "Gates", "Harness",
                "InputFiles", "Isolation", "KeyValue", "Ledgers", "LoadGeneration", "LoopbackRuntime", "Measurement",
                "Placement", "ProtocolKit", "RESP", "Records", "Reporting", "Simulation", "Statistics", "Systems",
                "Tier", "Torture", "UserText", "Verification", "Workload", .product(name: "Yams", package: "Yams"),
            ], path: "Tests/Tools/CommandTests",
            exclude: [
                "first_screen.py", "Lies/products", "Lies/small_bank.py", "OwnSystems/replicas.py",
                "OwnSystems/steps.py", "OwnSystems/fallback.py", "OwnSystems/store.py", "OwnSystems/dirty.py",
                "OwnSystems/durable.py", "OwnSystems/standby.py", "OwnSystems/rare_syncs.py",
                "OwnSystems/batches.py", "OwnSystems/rejoining.py", "OwnSystems/recovering.py",
                "OwnSystems/forwarder.py", "OwnSystems/one_log.py", "OwnSystems/shared_log.py",
                "OwnSystems/bank_adapter.py", "OwnSystems/renewing_adapter.py", "OwnSystems/small_adapter.py",
                "OwnSystems/compacting.py", "OwnSystems/resuming.py",
                "OwnSystems/libraries.py", "OwnSystems/small_http.py", "OwnSystems/checkpoints.py",
                "OwnSystems/synced_cluster.py", "OwnSystems/quorum.py", "OwnSystems/preallocated.py",
                "RealSystems/bystander.py", "RealSystems/slow_link.py", "RealSystems/small_store.py",
                "RealSystems/split_brain.py",
            ], swiftSettings: tests),
    ],
    swiftLanguageModes: [.v6]
)

// SwiftPM rebuilds a target only when a direct dependency has changed. With cross-module optimisation a target also
// contains code of its indirect dependencies, and would keep their old code. So all of them are made direct.
// One pass is enough, because each target is listed after its dependencies.
var below: [String: Set<String>] = [:]
for target in package.targets {
    var direct: Set<String> = []
    for case .byNameItem(let name, _) in target.dependencies { direct.insert(name) }
    let all = direct.union(direct.flatMap { below[$0] ?? [] })
    below[target.name] = all
    target.dependencies += all.subtracting(direct).sorted().map { .target(name: $0) }
}

// swift-tools-version: 6.2
import PackageDescription

// The folders of `Sources` and `Tests`, from the lowest layer up. Imports go downwards only.
let layers: KeyValuePairs = [
    "Base": [
        "CLinux", "CJemalloc", "CZlib", "CClientLibraries", "CCrypto", "CSeccomp", "CKeeper", "ByteCoding",
        "Measurement",
        "Statistics", "UserText", "Workload", "RESP",
    ],
    "Contract": ["Variants", "Verification", "Isolation", "ProtocolKit"],
    "Services": ["KeyValue"],
    "Systems": [
        "Replication", "ThreadLocks", "Placement", "Consensus", "Locks", "LockServices", "Commit", "Transactions",
        "Routing", "Ledgers", "Database", "FileSystem",
    ],
    "Runtimes": ["Simulation", "LoopbackRuntime", "Migration", "Ranks"],
    "Bench": ["Records", "LoadGeneration", "Harness", "Analysis", "Reporting", "Gates"],
    "Drivers": ["RealSystems"],
    "Catalogue": [
        "ConsensusRuntimes", "LockRuntimes", "LockServiceRuntimes", "CommitRuntimes", "TransactionRuntimes",
        "RoutingRuntimes", "LedgerRuntimes", "DatabaseRuntimes", "FileSystemRuntimes", "Systems",
    ],
    "Tools": ["Torture", "CoordbenchCommand", "coordbench", "FuzzTargets"],
]

// Imports must match the dependency lists.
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
        .target(name: "CLinux"),
        .target(name: "CKeeper"),
        .systemLibrary(name: "CJemalloc", pkgConfig: "jemalloc", providers: [.apt(["libjemalloc-dev"])]),
        .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CClientLibraries", providers: [.apt(["libnghttp2-dev", "libpq-dev", "libssl-dev"])]),
        .systemLibrary(name: "CCrypto", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CSeccomp"),
        .target(name: "ByteCoding", dependencies: ["CLinux"]),
        .target(name: "Measurement", dependencies: ["CLinux"]),
        .target(name: "Statistics"),
        .target(name: "UserText"),
        .target(name: "Workload", dependencies: ["UserText"]),
        .target(name: "Verification", dependencies: ["UserText"]),
        .target(name: "Isolation", dependencies: ["UserText", "Verification"]),
        .target(name: "RESP", dependencies: ["ByteCoding"]),
        .target(name: "Variants"),
        .target(
            name: "ProtocolKit",
            dependencies: ["ByteCoding", "RESP", "UserText", "Variants", "Verification", "Workload"]),
        .target(
            name: "KeyValue", dependencies: ["ByteCoding", "RESP", "ProtocolKit", "Workload", "Verification"]),
        .target(
            name: "Replication", dependencies: ["ByteCoding", "ProtocolKit", "Verification", "Workload"]),
        .target(name: "ThreadLocks", dependencies: ["CLinux", "Variants", "Workload"]),
        .target(name: "Placement", dependencies: ["ProtocolKit", "Workload"]),
        .target(
            name: "Consensus",
            dependencies: [
                "ByteCoding", "RESP", "ProtocolKit", "KeyValue", "Placement", "Replication", "Workload", "Verification",
            ]),
        .target(name: "Locks", dependencies: ["ByteCoding", "RESP", "ProtocolKit", "Workload", "Verification"]),
        // Locks that build on a replicated service or on several servers.
        .target(
            name: "LockServices",
            dependencies: [
                "ByteCoding", "Consensus", "KeyValue", "Locks", "ProtocolKit", "RESP", "Replication", "Verification",
                "Workload",
            ]),
        .target(name: "Commit", dependencies: ["ByteCoding", "RESP", "ProtocolKit", "Workload", "Verification"]),
        .target(
            name: "Transactions",
            dependencies: ["ByteCoding", "Isolation", "ProtocolKit", "RESP", "Verification", "Workload"]),
        .target(
            name: "Database",
            dependencies: [
                "ByteCoding", "Isolation", "KeyValue", "ProtocolKit", "RESP", "Replication", "Transactions",
                "Verification", "Workload",
            ]),
        // Placement at work: load balancers, a store that moves its data, and distributed hash tables.
        .target(
            name: "Routing",
            dependencies: [
                "ByteCoding", "KeyValue", "Placement", "ProtocolKit", "RESP", "Replication", "Verification", "Workload",
            ]),
        .target(
            name: "FileSystem",
            dependencies: [
                "ByteCoding", "Consensus", "Placement", "ProtocolKit", "RESP", "Replication", "Verification",
                "Workload",
            ]),
        .target(
            name: "Ledgers",
            dependencies: [
                "ByteCoding", "CCrypto", "KeyValue", "ProtocolKit", "RESP", "Replication", "Verification", "Workload",
            ]),
        .target(
            name: "Simulation",
            dependencies: ["RESP", "ByteCoding", "Measurement", "ProtocolKit", "Workload", "Verification"]),
        .target(
            name: "LoopbackRuntime",
            dependencies: ["ByteCoding", "CLinux", "Measurement", "ProtocolKit", "RESP", "UserText", "Workload"]),
        // Brings the data folders of released revisions to the current format.
        .target(name: "Migration", dependencies: ["ByteCoding", "LoopbackRuntime", "ProtocolKit", "RESP"]),
        // The messages, clocks and addresses of the ranks of an MPI job.
        .target(name: "Ranks", dependencies: ["ByteCoding", "LoopbackRuntime", "Measurement"]),
        .target(
            name: "Records",
            dependencies: [
                "ByteCoding", "CZlib", "Measurement", "ProtocolKit", "Statistics", "UserText", "Verification",
                "Workload",
            ]),
        // The timed part of a trial. `Harness` plans trials and looks after their servers.
        .target(
            name: "LoadGeneration",
            dependencies: [
                "ByteCoding", "LoopbackRuntime", "Measurement", "ProtocolKit", "Ranks", "Records", "Simulation",
                "UserText", "Verification", "Workload",
            ]),
        .target(
            name: "Harness",
            dependencies: [
                "ByteCoding", "CKeeper", "LoadGeneration", "LoopbackRuntime", "Measurement", "Migration", "Placement",
                "ProtocolKit", "RESP", "Ranks", "Records", "Simulation", "ThreadLocks", "UserText", "Verification",
                "Workload", .product(name: "Yams", package: "Yams"),
            ]),

        .target(
            name: "Torture",
            dependencies: [
                "ByteCoding", "Harness", "KeyValue", "LoadGeneration", "LoopbackRuntime", "Measurement", "ProtocolKit",
                "RESP", "Records", "Verification", "Workload",
            ]),
        .target(
            name: "Analysis",
            dependencies: [
                "Measurement", "ProtocolKit", "Records", "Statistics", "UserText", "Verification", "Workload",
            ]),
        .target(
            name: "Gates",
            dependencies: [
                "Analysis", "Harness", "LoadGeneration", "LoopbackRuntime", "Measurement", "ProtocolKit", "Records",
                "Simulation", "Statistics", "UserText", .product(name: "Yams", package: "Yams"),
            ]),
        .target(
            name: "Reporting",
            dependencies: [
                "Analysis", "Isolation", "Measurement", "ProtocolKit", "Records", "Statistics", "UserText",
                "Verification",
            ]),
        .target(
            name: "CoordbenchCommand",
            dependencies: [
                "Analysis", "ByteCoding", "CJemalloc", "Gates", "Harness", "Isolation", "LoadGeneration",
                "LoopbackRuntime", "Measurement", "Placement", "ProtocolKit", "RESP", "Ranks", "Records", "Reporting",
                "Simulation", "ThreadLocks", "Torture", "UserText", "Verification", "Workload",
                .product(name: "ArgumentParser", package: "swift-argument-parser"),
            ]),
        // The runtimes are specialised for every system. There is one target per family, so that they compile in
        // parallel with each other and with the command, which depends on no system.
        .target(
            name: "ConsensusRuntimes",
            dependencies: ["Consensus", "KeyValue", "LoadGeneration", "LoopbackRuntime", "ProtocolKit"]),
        .target(name: "FileSystemRuntimes", dependencies: ["FileSystem", "LoadGeneration"]),
        .target(name: "LockRuntimes", dependencies: ["LoadGeneration", "Locks"]),
        .target(name: "LockServiceRuntimes", dependencies: ["LoadGeneration", "LockServices"]),
        .target(name: "CommitRuntimes", dependencies: ["Commit", "LoadGeneration"]),
        .target(name: "TransactionRuntimes", dependencies: ["LoadGeneration", "Transactions"]),
        .target(name: "DatabaseRuntimes", dependencies: ["Database", "LoadGeneration"]),
        .target(name: "RoutingRuntimes", dependencies: ["LoadGeneration", "Routing"]),
        .target(name: "LedgerRuntimes", dependencies: ["Ledgers", "LoadGeneration"]),
        // The drivers and deployments of etcd, ZooKeeper, Consul, PostgreSQL and Redis.
        .target(
            name: "RealSystems",
            dependencies: [
                "ByteCoding", "CClientLibraries", "CLinux", "CSeccomp", "Commit", "Harness", "Isolation", "KeyValue",
                "LoadGeneration", "LockServices", "Locks", "LoopbackRuntime", "Measurement", "Placement", "ProtocolKit",
                "RESP", "Ranks", "Records", "Transactions", "UserText", "Verification", "Workload",
            ]),
        .target(
            name: "Systems",
            dependencies: [
                "Commit", "CommitRuntimes", "Consensus", "ConsensusRuntimes", "Database", "DatabaseRuntimes",
                "FileSystem", "FileSystemRuntimes", "Harness", "LedgerRuntimes", "Ledgers", "LoadGeneration",
                "LockRuntimes", "LockServiceRuntimes", "LockServices", "Locks", "Placement", "ProtocolKit",
                "RealSystems", "Records", "Routing", "RoutingRuntimes", "ThreadLocks", "TransactionRuntimes",
                "Transactions",
            ]),
        .executableTarget(
            name: "coordbench", dependencies: ["CoordbenchCommand", "Harness", "Systems"], plugins: ["Distribute"]),
        .plugin(name: "Distribute", capability: .buildTool()),
        .target(
            name: "FuzzTargets",
            dependencies: [
                "Analysis", "ByteCoding", "Gates", "Harness", "Isolation", "KeyValue", "LoopbackRuntime", "Measurement",
                "ProtocolKit",
                "RESP", "RealSystems", "Records", "Simulation", "Systems", "UserText", "Verification", "Workload",
            ]),

        // tests
        .target(name: "Tier", path: "Tests/Tier"),
        .testTarget(name: "ByteCodingTests", dependencies: ["CLinux", "ByteCoding"]),
        .testTarget(name: "MeasurementTests", dependencies: ["Measurement"]),
        .testTarget(name: "StatisticsTests", dependencies: ["Statistics", "Tier", "Workload"], exclude: ["Reference"]),
        .testTarget(name: "UserTextTests", dependencies: ["UserText"]),
        .testTarget(name: "WorkloadTests", dependencies: ["Workload"]),
        .testTarget(name: "VerificationTests", dependencies: ["Tier", "Verification", "Workload"]),
        .testTarget(name: "IsolationTests", dependencies: ["Isolation", "Verification", "Workload"]),
        .testTarget(name: "RESPTests", dependencies: ["ByteCoding", "RESP"]),
        .testTarget(name: "ProtocolKitTests", dependencies: ["ProtocolKit"]),
        .testTarget(
            name: "KeyValueTests",
            dependencies: ["ByteCoding", "KeyValue", "ProtocolKit", "RESP", "Verification", "Workload"]),
        .testTarget(
            name: "FileSystemTests",
            dependencies: ["ByteCoding", "FileSystem", "ProtocolKit", "RESP", "Workload"]),
        .testTarget(name: "ThreadLocksTests", dependencies: ["ProtocolKit", "ThreadLocks", "Tier", "Workload"]),
        .testTarget(name: "PlacementTests", dependencies: ["Placement", "ProtocolKit", "Workload"]),
        .testTarget(
            name: "ConsensusTests",
            dependencies: [
                "ByteCoding", "Consensus", "KeyValue", "ProtocolKit", "RESP", "Replication", "Simulation", "Tier",
                "Verification", "Workload",
            ]),
        .testTarget(
            name: "LocksTests",
            dependencies: [
                "ByteCoding", "Locks", "LoopbackRuntime", "ProtocolKit", "RESP", "Simulation", "Tier", "Verification",
                "Workload",
            ]),
        .testTarget(
            name: "LockServicesTests",
            dependencies: [
                "ByteCoding", "Harness", "KeyValue", "LoadGeneration", "LockServices", "Locks", "LoopbackRuntime",
                "Measurement", "ProtocolKit", "RESP", "Records", "Simulation", "Workload",
            ]),
        .testTarget(
            name: "CommitTests",
            dependencies: ["Workload", "RESP", "ByteCoding", "Commit", "ProtocolKit", "Simulation", "Verification"]),
        .testTarget(
            name: "TransactionsTests",
            dependencies: [
                "ByteCoding", "Isolation", "ProtocolKit", "RESP", "Simulation", "Transactions", "Verification",
                "Workload",
            ]),
        .testTarget(
            name: "DatabaseTests",
            dependencies: ["ByteCoding", "Database", "KeyValue", "ProtocolKit", "Transactions", "Workload"]),
        .testTarget(
            name: "RoutingTests",
            dependencies: ["ByteCoding", "KeyValue", "ProtocolKit", "Routing", "Variants", "Workload"]),
        .testTarget(
            name: "LedgersTests", dependencies: ["ByteCoding", "KeyValue", "Ledgers", "ProtocolKit"]),
        .testTarget(
            name: "SimulationTests",
            dependencies: ["ByteCoding", "ProtocolKit", "RESP", "Simulation", "Tier", "Verification", "Workload"]),
        .testTarget(
            name: "LoopbackRuntimeTests",
            dependencies: [
                "ByteCoding", "Consensus", "KeyValue", "LoopbackRuntime", "Measurement", "ProtocolKit", "RESP", "Tier",
                "Workload",
            ]),
        .testTarget(
            name: "MigrationTests", dependencies: ["ByteCoding", "LoopbackRuntime", "Migration", "ProtocolKit"]),
        .testTarget(name: "RanksTests", dependencies: ["Ranks", "Workload"]),
        .testTarget(
            name: "HarnessTests",
            dependencies: [
                "ByteCoding", "Commit", "Consensus", "Harness", "KeyValue", "LoadGeneration", "Locks",
                "LoopbackRuntime", "Measurement", "ProtocolKit", "RESP", "Ranks", "Records", "Simulation", "Statistics",
                "Systems", "ThreadLocks", "Tier", "Verification", "Workload",
            ]),
        .testTarget(
            name: "AnalysisTests",
            dependencies: [
                "Analysis", "Gates", "Harness", "LoadGeneration", "Measurement", "ProtocolKit", "Records", "Statistics",
                "Systems", "Verification", "Workload",
            ]),
        .testTarget(
            name: "ReportingTests",
            dependencies: [
                "Analysis", "Harness", "Measurement", "ProtocolKit", "Records", "Reporting", "Statistics", "Systems",
                "Tier", "UserText", "Verification", "Workload",
            ],
            exclude: ["Golden"]),
        .testTarget(
            name: "RealSystemsTests",
            dependencies: ["ByteCoding", "Harness", "ProtocolKit", "RealSystems", "Workload"]),
        .testTarget(
            name: "FuzzTargetsTests",
            dependencies: [
                "Analysis", "ByteCoding", "FuzzTargets", "Harness", "KeyValue", "LoopbackRuntime", "Measurement",
                "ProtocolKit", "RESP", "Records", "Simulation", "Systems", "Workload",
            ],
            exclude: ["Corpus"]),
        .testTarget(
            name: "CommandTests",
            dependencies: [
                "Analysis", "ByteCoding", "Consensus", "CoordbenchCommand", "Gates", "Harness", "Isolation", "KeyValue",
                "Ledgers", "LoadGeneration", "LoopbackRuntime", "Measurement", "Placement", "ProtocolKit", "RESP",
                "Records", "Simulation", "Statistics", "Systems", "Tier", "Torture", "UserText", "Verification",
                "Workload",
                .product(name: "Yams", package: "Yams"),
            ],
            exclude: [
                "first_screen.py", "Lies/products", "OwnSystems/replicas.py", "OwnSystems/store.py",
                "RealSystems/bystander.py", "RealSystems/slow_link.py", "RealSystems/small_store.py",
                "RealSystems/split_brain.py",
            ]),
    ],
    swiftLanguageModes: [.v6]
)

// A test target lies in the layer of the module that it is named after.
for target in package.targets where target.type != .plugin && target.path == nil {
    let module = target.isTest ? String(target.name.dropLast("Tests".count)) : target.name
    let layer = layers.first { $0.value.contains(module) }?.key ?? "Tools"
    target.path = "\(target.isTest ? "Tests" : "Sources")/\(layer)/\(target.name)"
}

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

let swiftTargets = package.targets.filter {
    [.regular, .executable].contains($0.type) && !["CLinux", "CKeeper"].contains($0.name)
}

// Protocol, runtime and load generator are modules of their own, and a step is only fast when it is optimised across
// them. Checks of exclusive access would cost a tenth of the throughput; debug builds and tests keep them. Code that is
// never timed isn't optimised, which shortens the build. Since Swift 6.2, a dependency may have such flags.
let untimed: Set = [
    "Records", "Migration", "Harness", "Analysis", "Gates", "Reporting", "Torture", "CoordbenchCommand", "coordbench",
]
// `Benchmarks/run` passes -Onone for the sake of other packages' code, and only a flag of the frontend overrides that.
// With type layouts, a large value is copied and destroyed through its type's metadata.
let speed = [
    "-Xfrontend", "-O", "-cross-module-optimization", "-enforce-exclusivity=unchecked", "-Xfrontend",
    "-disable-type-layout",
]
// The drivers of real systems spend their time in the kernel, and inlining their many closures would double their build.
let compact = ["RealSystems": ["-Xfrontend", "-Osize", "-enforce-exclusivity=unchecked"]]
// One LLVM module for each target saves copies of shared functions. The verifiers check the compiler, not the program.
let quick = [
    "-no-emit-module-separately-wmo", "-Xfrontend", "-enable-single-module-llvm-emission", "-Xfrontend",
    "-disable-llvm-verify", "-Xfrontend", "-sil-verify-none",
]
for target in swiftTargets {
    let flags = untimed.contains(target.name) ? ["-Onone"] : compact[target.name] ?? speed
    target.swiftSettings = [.unsafeFlags(flags + quick, .when(configuration: .release))]
}

// `Tests/run` optimises the algorithms and runtimes, but keeps assertions and the checks of exclusive access. So one build
// serves the tests and the gates of `.ci/run`. This isn't the default, because it hinders a debugger.
if Context.environment["COORDBENCH_TEST_BUILD"] == "1" {
    let whole = ["-whole-module-optimization", "-disable-batch-mode", "-num-threads", "2"] + quick
    let checked = ["-Osize", "-cross-module-optimization", "-assert-config", "Debug"]
    // Optimising these takes longer than it saves. The runtimes are specialised for one family, which a test looks at.
    let plain = untimed.union(["Variants", "UserText", "Ranks", "ThreadLocks", "Isolation"])
        .union(["FuzzTargets", "RealSystems", "Systems"])
        .union(package.targets.map(\.name).filter { $0.hasSuffix("Runtimes") || $0.hasSuffix("Tests") })
        .subtracting(["TransactionRuntimes", "SimulationTests"])
    for target in swiftTargets + package.targets.filter(\.isTest) {
        let flags = whole + (plain.contains(target.name) ? [] : checked)
        target.swiftSettings = (target.swiftSettings ?? []) + [.unsafeFlags(flags, .when(configuration: .debug))]
    }
}

// `.ci/run` allows no warning. A user's newer compiler may have new ones.
if Context.environment["COORDBENCH_STRICT"] == "1" {
    for target in swiftTargets { target.swiftSettings?.append(.treatAllWarnings(as: .error)) }
}

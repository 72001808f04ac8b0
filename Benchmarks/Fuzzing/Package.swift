// swift-tools-version: 6.2
import PackageDescription

// A package of its own, because its program only links with libFuzzer, which `Benchmarks/fuzz` passes to the linker.
let package = Package(
    name: "coordbench-fuzzing",
    dependencies: [.package(name: "coordbench", path: "../..")],
    targets: [
        .executableTarget(name: "Fuzz", dependencies: [.product(name: "FuzzTargets", package: "coordbench")])
    ],
    swiftLanguageModes: [.v6]
)

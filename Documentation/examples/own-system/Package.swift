// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "own-system",
    dependencies: [
        // From elsewhere: .package(url: "https://...", branch: "main")
        .package(name: "coordbench", path: "../../..")
    ],
    targets: [
        .executableTarget(
            name: "own-system", dependencies: [.product(name: "CoordbenchCommand", package: "coordbench")],
            // As in coordbench's own modules, so that the figures can be compared with those of its systems.
            swiftSettings: [.unsafeFlags(["-enforce-exclusivity=unchecked"], .when(configuration: .release))])
    ]
)

import Testing
import XCTest

/// The tests' entry point. Without one, SwiftPM needs an index of all sources to look for tests of XCTest.
@main
enum TestRunner {
    static func main() async {
        guard CommandLine.arguments.contains("swift-testing") else { XCTMain([]) as Never }
        await Testing.__swiftPMEntryPoint() as Never
    }
}

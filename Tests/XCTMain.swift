import Glibc
import Testing

/// The tests' entry point. Without one, SwiftPM needs an index of all sources to look for tests of XCTest.
@main
enum TestRunner {
    static func main() async {
        guard CommandLine.arguments.contains("swift-testing") else {
            // SwiftPM would go on without running any test, and report success.
            print("error: use Tests/run, or swift test --disable-xctest --enable-swift-testing")
            exit(64)
        }
        await Testing.__swiftPMEntryPoint() as Never
    }
}

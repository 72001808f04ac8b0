import Foundation
import Testing
import Tier
import Yams

@Suite("The release workflow", .slow, .takingTurns, .timeLimit(.minutes(20)))
struct ReleaseWorkflowTests {
    /// A stand-in for GitHub's tool, which knows a release once it has been created.
    private static let tool = """
        gh() {
            case "$1 $2 $3" in
            "release view v1") test -e ../created ;;
            "release create v1") mkdir ../created && shift 6 && cp "$@" ../created ;;
            "release upload v1") test -e ../created && shift 5 && cp "$@" ../created ;;
            *) return 1 ;;
            esac
        }
        """

    private func steps(of job: String) throws -> String {
        let file = Command.package.appending(path: ".github/workflows/release.yml")
        let root = try #require(try Yams.compose(yaml: String(contentsOf: file, encoding: .utf8)))
        let scripts = try #require(root["jobs"]?[job]?["steps"]).array().compactMap { $0["run"]?.string }
        return scripts.map { "(\($0)\n)" }.joined(separator: "\n")
    }

    @Test("it attaches both files with their checksums, also to a release that exists")
    func publish() async throws {
        let result = try await Command.script(
            """
            set -e; GITHUB_REF_NAME=v1; mkdir packages; echo a >packages/a.deb; echo b >packages/b.tar.gz
            \(Self.tool)
            \(try steps(of: "publish"))
            rm created/a.deb
            \(try steps(of: "publish"))
            cd created; sha256sum --check SHA256SUMS
            """)
        #expect(result.status == 0 && result.output == "a.deb: OK\nb.tar.gz: OK\n", "\(result)")
    }

    @Test("it builds an archive that runs, and a package", .enabled(if: Tier.isAll))
    func build() async throws {
        let result = try await Command.script(
            """
            set -e; export GIT_CONFIG_GLOBAL=$PWD/config GITHUB_WORKSPACE=$PWD COORDBENCH_OBJECTS=$(dirname "$0")
            mkdir Packaging
            echo 'exec "\(Command.package.path)/Packaging/build" "$@"' >Packaging/build; chmod +x Packaging/build
            \(try steps(of: "build"))
            ls packages/*.deb
            """)
        #expect(result.status == 0 && result.output.contains("3 passed"), "\(result)")
    }
}

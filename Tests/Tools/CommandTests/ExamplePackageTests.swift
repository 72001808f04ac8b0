import Foundation
import Testing
import Tier

/// The package in `Documentation/examples/own-system`, which uses this one from outside.
@Suite("The example package", .slow, .takingTurns)
struct ExamplePackageTests {
    private static let folder = "Documentation/examples/own-system"

    /// Compiles the example with the modules that the tests were built from, so that no other system is compiled again.
    private static let build = """
        set -e
        bin=$(dirname "$0")
        cd "$1"
        swift package --scratch-path "$2/scratch" show-dependencies >/dev/null
        grep -v /coordbench.build/ "$bin/coordbench.product/Objects.LinkFileList" >"$2/objects"
        yaml="$bin/../../checkouts/Yams/Sources/CYaml/include"
        swiftc -swift-version 6 -module-name own_system -I "$bin/Modules" \
            -Xcc "-fmodule-map-file=$bin/CLinux.build/module.modulemap" -Xcc "-I$3/Sources/Base/CLinux/include" \
            -Xcc "-fmodule-map-file=$bin/CKeeper.build/module.modulemap" \
            -Xcc "-fmodule-map-file=$yaml/module.modulemap" -Xcc "-I$yaml" \
            -Xcc "-fmodule-map-file=$3/Sources/Base/CJemalloc/module.modulemap" \
            -Xcc "-fmodule-map-file=$3/Sources/Base/CZlib/module.modulemap" \
            Sources/own-system/*.swift "@$2/objects" $(pkg-config --libs jemalloc) -lz -o "$2/own-system"
        """

    @Test(
        "the example's systems run on sockets, on threads and in the simulator, which finds the planted fault",
        .timeLimit(.minutes(20)))
    func runs() async throws {
        try await TemporaryFolder.with { scratch in
            let built = try await Command.run(
                [Self.folder, scratch.path, Command.package.path], shell: Self.build)
            try #require(built.status == 0, "\(built.testDescription)")
            func run(_ arguments: String, expecting statuses: Int32...) async throws {
                let result = try await Command.run(
                    arguments.split(separator: " ").map(String.init), in: scratch, shell: "exec ./own-system \"$@\"")
                #expect(statuses.contains(result.status), "\(arguments): \(result.testDescription)")
            }
            // The holds outlast a time slice in all, so the threads meet even on one processor.
            for load in ["flag --hold 1ms --requests 500", "fixed-leader --duration 1s --think 1ms"] {
                try await run("run \(load) --clients 2 --warm-up 0s --allow-debug --allow-invalid", expecting: 0)
            }
            try await run("simulate fixed-leader --seeds 1..10", expecting: 0)
            try await run("simulate --audit fixed-leader", expecting: 0)
            try await run("simulate fixed-leader --seeds 1 --operations 200 --mutation send-before-sync", expecting: 4)
            func output(_ script: String) async throws -> Command.Result {
                try await Command.run([], in: scratch, environment: ["COORDBENCH_QUICK": "1"], shell: script)
            }
            let events = try await output(
                "./own-system simulate fixed-leader --seeds 1; cat results/latest/trials/*fixed-leader*")
            #expect(events.output.contains("heartbeat sent") && events.output.contains("heartbeatSent"))
            for (flag, verdict) in [("", ",correct,"), ("--forget", ",violated,")] {
                let result = try await output(
                    """
                    rm -f port
                    python3 '\(Command.package.path)/\(Self.folder)/tiny_store.py' \(flag) > port &
                    server=$!
                    trap 'kill -KILL $server' EXIT
                    until [ -s port ]; do kill -0 $server || exit; done
                    ./own-system run tiny-store --connect "127.0.0.1:$(cat port)" --clients 2 --format csv
                    COORDBENCH_QUICK= ./own-system run tiny-ids --connect "127.0.0.1:$(cat port)" --requests 120 \
                    --warm-up 0s --duration 60s --allow-debug --output ids\(flag) >/dev/null
                    "$0" report ids\(flag)
                    """)
                // The report is by a program that doesn't know the service.
                let expected = flag.isEmpty ? "the number of skipped IDs was 0" : "ID 49 was handed out twice"
                #expect(result.output.contains(expected), "\(result.testDescription)")
                #expect(result.output.contains("Unique IDs"), "\(result.testDescription)")
                #expect(result.output.contains(verdict), "\(result.testDescription)")
                #expect(!result.errors.contains("could not all be removed"), "\(result.testDescription)")
            }
        }
    }

    @Test(
        "the example package is small: at most 150 lines of code for the protocol, 100 for the lock, 80 for the driver")
    func size() throws {
        func lines(_ files: String...) throws -> Int {
            try files.reduce(0) { sum, file in
                let path = Command.package.appendingPathComponent("\(Self.folder)/Sources/own-system/\(file).swift")
                let code = try String(contentsOf: path, encoding: .utf8).split(separator: "\n").filter {
                    let text = $0.drop { $0 == " " }
                    return !text.isEmpty && !text.hasPrefix("//")
                }
                return sum + code.count
            }
        }
        #expect(try lines("FixedLeader", "FixedLeaderSystem") <= 150)
        #expect(try lines("FlagLock") <= 100)
        #expect(try lines("TinyStore") <= 80)
    }
}

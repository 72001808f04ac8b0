import Foundation
import Glibc
import Testing

/// The built `coordbench`, run as a user runs it: a process of its own, arguments in, output and exit code out.
struct Command {
    /// The exit status and output of a finished process.
    struct Result: CustomTestStringConvertible {
        var status: Int32
        var output: String
        var errors: String

        var testDescription: String { "exit \(status)\n--- output\n\(output)\n--- errors\n\(errors)" }

        /// Expects this exit status, and `message` on standard error.
        func expect(status expected: Int32, error message: String, sourceLocation: SourceLocation = #_sourceLocation) {
            #expect(status == expected, "\(testDescription)", sourceLocation: sourceLocation)
            #expect(errors.contains(message), "\(testDescription)", sourceLocation: sourceLocation)
        }
    }

    /// The executable, which the build puts beside the test bundle.
    static var executable: URL {
        URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent()
            .appendingPathComponent("coordbench")
    }

    /// The top folder of the sources.
    static var package: URL {
        URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
            .deletingLastPathComponent()
    }

    /// The arguments of a `coordbench` command line, split at spaces outside single quotes.
    static func arguments(of line: String) -> [String] {
        let words: [String] = line.split(separator: "'", omittingEmptySubsequences: false).enumerated().flatMap {
            index, part in
            index.isMultiple(of: 2) ? part.split(separator: " ").map(String.init) : [String(part)]
        }
        #expect(words.first == "coordbench")
        return Array(words.dropFirst())
    }

    /// Runs the program to completion without blocking a thread of the test pool.
    ///
    /// If `shell` is given, that script runs instead and can start the program with `exec "$0" "$@"`.
    static func run(
        _ arguments: [String], in folder: URL = package, environment: [String: String] = [:], shell: String? = nil,
        whileRunning: (@Sendable (Process) -> Void)? = nil
    ) async throws -> Result {
        try await TemporaryFolder.with { scratch in
            let (output, errors) = (scratch.appendingPathComponent("out"), scratch.appendingPathComponent("err"))
            for file in [output, errors] { _ = FileManager.default.createFile(atPath: file.path, contents: nil) }
            let process = Process()
            process.executableURL = shell == nil ? executable : URL(fileURLWithPath: "/bin/sh")
            process.arguments = (shell.map { ["-c", $0, executable.path] } ?? []) + arguments
            process.currentDirectoryURL = folder
            var variables = ProcessInfo.processInfo.environment
            // Fix the width, so that help wraps the same everywhere.
            variables["COLUMNS"] = "80"
            process.environment = variables.merging(environment) { $1 }
            process.standardInput = FileHandle.nullDevice
            process.standardOutput = try FileHandle(forWritingTo: output)
            process.standardError = try FileHandle(forWritingTo: errors)
            let status: Int32 = try await withCheckedThrowingContinuation { continuation in
                process.terminationHandler = { ended in
                    let code = ended.terminationReason == .exit ? ended.terminationStatus : -ended.terminationStatus
                    continuation.resume(returning: code)
                }
                do {
                    if shell == nil { try process.run() } else { try process.runWithSignals() }
                    whileRunning?(process)
                } catch {
                    process.terminationHandler = nil
                    continuation.resume(throwing: error)
                }
            }
            return Result(
                status: status, output: try String(contentsOf: output, encoding: .utf8),
                errors: try String(contentsOf: errors, encoding: .utf8))
        }
    }
}

extension Process {
    /// Starts the process with no signal blocked. A thread of Dispatch blocks SIGCHLD, and a shell's `wait` would hang.
    func runWithSignals() throws {
        var (none, before) = (sigset_t(), sigset_t())
        pthread_sigmask(SIG_SETMASK, &none, &before)
        defer { pthread_sigmask(SIG_SETMASK, &before, nil) }
        try run()
    }
}

/// A folder that exists while a closure runs.
enum TemporaryFolder {
    static func with<Value>(_ body: (URL) async throws -> Value) async throws -> Value {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("coordbench-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        return try await body(folder)
    }
}

/// Runs blocking work on a thread of its own, outside the test pool.
func onThread<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try body() }) }
    }
}

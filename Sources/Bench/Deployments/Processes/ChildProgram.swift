import Dispatch
import Foundation
import Glibc
import LoadGeneration
import LoopbackRuntime

/// A program that is run to its end.
package enum ChildProgram {
    package struct Ended {
        package var status: Int32
        package var output: String
    }

    package enum Failure: Error, CustomStringConvertible {
        case cannotStart(program: String, reason: String)
        case cannotLog(path: String, reason: String)

        package var description: String {
            switch self {
            case .cannotStart(let program, let reason): "\(program) can't be started: \(reason)"
            case .cannotLog(let path, let reason): "\(path) can't be written: \(reason)"
            }
        }
    }

    /// Runs a program and captures its standard output and error, either in memory (at most a megabyte) or in a file.
    ///
    /// - Parameters:
    ///   - log: the file for both outputs; the returned output is then empty.
    ///   - seconds: the timeout after which it is killed; nil for none.
    package static func run(
        _ words: [String], log: String? = nil, seconds: Int? = nil, interruption: Interruption? = nil
    ) throws(Failure) -> Ended {
        let process = Process()
        process.executableURL = URL(fileURLWithPath: words[0].contains("/") ? words[0] : "/usr/bin/env")
        process.arguments = words[0].contains("/") ? Array(words.dropFirst()) : words
        process.standardInput = FileHandle.nullDevice
        if let log {
            guard FileManager.default.createFile(atPath: log, contents: nil),
                let file = FileHandle(forWritingAtPath: log)
            else { throw .cannotLog(path: log, reason: String(cString: strerror(errno))) }
            process.standardOutput = file
        }
        do {
            // Foundation's descriptors stay open on exec, and it sees a program's end only when all copies are closed.
            try withoutOtherSpawns {
                if log == nil { process.standardOutput = Pipe() }
                process.standardError = process.standardOutput
                try process.run()
            }
        } catch {
            throw .cannotStart(program: words[0], reason: "\(error.localizedDescription)")
        }
        let number = process.processIdentifier
        interruption?.onRequest { [weak process] in
            if process?.isRunning == true { kill(number, SIGTERM) }
        }
        if let seconds { endLate(process, number, seconds: seconds) }
        var text = Data()
        if let pipe = process.standardOutput as? Pipe {
            while let part = try? pipe.fileHandleForReading.read(upToCount: 1 << 16), !part.isEmpty {
                if text.count < 1 << 20 { text.append(part) }
            }
        }
        process.waitUntilExit()
        return Ended(status: process.terminationStatus, output: String(decoding: text, as: UTF8.self))
    }

    private static func endLate(_ process: Process, _ number: Int32, seconds: Int) {
        DispatchQueue.global().asyncAfter(deadline: .now() + .seconds(seconds)) { [weak process] in
            if process?.isRunning == true { kill(number, SIGKILL) }
        }
    }
}

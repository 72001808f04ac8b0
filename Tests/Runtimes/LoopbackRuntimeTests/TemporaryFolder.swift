import Foundation

/// A temporary folder that is deleted on deinitialisation.
final class TemporaryFolder: Sendable {
    let path: String

    init() {
        var template = Array("/tmp/coordbench-test-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { preconditionFailure("no temporary folder") }
        path = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    }

    deinit {
        try? FileManager.default.removeItem(atPath: path)
    }
}

/// Runs blocking work on a thread of its own: a wait on the shared pool would hold up other tests' timers.
func onThread<Value: Sendable>(_ body: @escaping @Sendable () throws -> Value) async throws -> Value {
    try await withCheckedThrowingContinuation { continuation in
        Thread.detachNewThread { continuation.resume(with: Result { try body() }) }
    }
}

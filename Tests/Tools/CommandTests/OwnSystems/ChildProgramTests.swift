import Deployments
import Dispatch
import Synchronization
import Testing

@Suite("Programs that start side by side")
struct ChildProgramTests {
    @Test("a server that starts meanwhile doesn't keep a short program's output open")
    func inheritedPipes() throws {
        let outputs = Mutex<[String?]>([])
        let done = DispatchSemaphore(value: 0)
        let run: @Sendable () -> Void = {
            for _ in 0..<10 {
                let output = try? ChildProgram.run(["/bin/echo", "x"]).output
                outputs.withLock { $0.append(output) }
            }
            done.signal()
        }
        DispatchQueue(label: "short programs").async(execute: run)
        let servers = try (0..<30).map { _ in
            try ProcessGroup("exec sleep 600", in: "/", output: "/dev/null", environment: [:])
        }
        withExtendedLifetime(servers) { _ = done.wait(timeout: .now() + 300) }
        let found = outputs.withLock { $0 }
        #expect(found == Array(repeating: "x\n", count: 10))
    }
}

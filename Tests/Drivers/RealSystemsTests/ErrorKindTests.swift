import LoopbackRuntime
import Testing

@Suite("The kinds of servers' errors")
struct ErrorKindTests {
    @Test(
        "another code makes another kind, and any other number doesn't",
        arguments: [
            ("error 0: closed", "error 11: closed", 2), ("HTTP 503", "HTTP 429", 2),
            ("error 11: port 4000", "error 11: port 4001", 1), ("MOVED 1 host:1", "MOVED 2 host:1", 1),
        ])
    func kinds(first: String, second: String, count: Int) {
        var errors = ServerErrors()
        errors.note(first, of: 0)
        errors.note(second, of: 0)
        #expect(errors.entries.count == count)
    }
}

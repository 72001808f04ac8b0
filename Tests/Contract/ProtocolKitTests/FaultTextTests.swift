import ProtocolKit
import Testing

@Suite("The text of faults")
struct FaultTextTests {
    @Test("a fault survives formatting and parsing", arguments: Fault.forms)
    func roundTrip(form: String) throws {
        let fault = try Fault(parsing: form)
        #expect(try Fault(parsing: "\(fault)") == fault)
    }

    @Test("a clock's offset may have a plus sign")
    func plusSign() throws {
        #expect(try Fault(parsing: "clock jump 0 +10s") == Fault(parsing: "clock jump 0 10s"))
    }

    @Test(
        "the error for a malformed or unknown fault shows a valid form",
        arguments: [
            ("kill", "kill 0"), ("kill x", "node's number"), ("partition 0,1", "partition 0,c1|rest"),
            ("loss 2", "0 to 1"),
            ("one-way 0", "0>1"), ("delay 0>1 5", "5ms"), ("disconnect 1 0", "c1"), ("slow disk 0 10", "x10"),
            ("clock jump 0 soon", "a time"), ("explode 3", "'kill 0'"),
        ])
    func refused(text: String, hint: String) throws {
        let error = #expect(throws: FaultTextError.self) { try Fault(parsing: text) }
        #expect(error?.description.contains(hint) == true)
    }
}

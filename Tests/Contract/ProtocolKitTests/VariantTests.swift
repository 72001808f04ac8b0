import Testing

@testable import ProtocolKit

@Suite("Variants of a system")
struct VariantTests {
    @Test(
        "a variant survives parsing and formatting",
        arguments: ["raft", "raft[batch=64]", "raft[batch=64,reads=lease]", "a-b[c=d=e]"])
    func roundTrip(text: String) throws {
        #expect(try Variant(parsing: text).description == text)
    }

    @Test("spaces around names and values don't matter")
    func spaces() throws {
        let variant = try Variant(parsing: "raft[ batch = 64 , reads = lease ]")
        #expect(variant.options["batch"] == "64")
        #expect(variant.options["reads"] == "lease")
        #expect(variant.options["none"] == nil)
        #expect(variant.description == "raft[batch=64,reads=lease]")
    }

    @Test(
        "a malformed variant is refused",
        arguments: [
            "", "[a=b]", "raft[", "raft]", "raft[]", "raft[a]", "raft[a=]", "raft[=b]", "raft[a=b", "raft[a=b]x",
            "raft[a=b,]", "raft[,a=b]", "raft[ =b]", "raft[a= ]",
        ])
    func malformed(text: String) {
        #expect(throws: OptionError.malformed(text)) { try Variant(parsing: text) }
    }

    @Test("an option given twice is refused")
    func repeated() {
        #expect(throws: OptionError.repeated("a")) { try Variant(parsing: "raft[a=1,a=2]") }
        #expect(throws: OptionError.repeated("a")) { try Variant(parsing: "raft[a=1, a=2]") }
    }
}

@Suite("Options checked against a system")
struct DescriptorCheckTests {
    private let descriptor = SystemDescriptor(
        name: "sample", family: .consensus, summary: "", source: "",
        options: [
            OptionSpecification("batch", .integer(1...64), default: "8", help: ""),
            OptionSpecification("fast", .toggle, default: "off", help: ""),
            OptionSpecification("reads", .choice(["log", "lease"]), default: "log", help: ""),
        ], defaultNodes: 3, nodeRange: 1...9, mutations: [Mutation(name: "skip-sync", breaks: "durability")])

    private func check(_ text: String, mutation: String? = nil) throws {
        try descriptor.check(Variant(parsing: text).options, mutation: mutation)
    }

    @Test("options and faults that the system has are accepted")
    func accepted() throws {
        try check("sample")
        try check("sample[reads=lease,batch=64,fast=on]", mutation: "skip-sync")
    }

    @Test("the error for an unknown option lists the valid ones")
    func unknown() {
        #expect(throws: OptionError.unknownOption("size", system: "sample", valid: ["batch", "fast", "reads"])) {
            try check("sample[size=1]")
        }
    }

    @Test(
        "the error for a value out of range lists the valid ones",
        arguments: [
            ("batch", "0", "1...64"), ("batch", "65", "1...64"), ("batch", "x", "1...64"), ("fast", "yes", "on, off"),
            ("reads", "index", "log, lease"),
        ])
    func invalid(option: String, value: String, valid: String) {
        #expect(throws: OptionError.invalidValue(option: option, value: value, valid: valid)) {
            try check("sample[\(option)=\(value)]")
        }
    }

    @Test("the error for an unknown planted fault lists the valid ones")
    func mutation() {
        let error = #expect(throws: OptionError.self) { try check("sample", mutation: "none") }
        #expect(error == .unknownMutation("none", valid: ["skip-sync"]))
        #expect(error?.description == "no planted fault 'none'; there are skip-sync")
    }
}

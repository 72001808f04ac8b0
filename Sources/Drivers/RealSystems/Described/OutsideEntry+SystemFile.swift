import Banking
import Deployments
import InputFiles
import KeyValue
import LoadGeneration
import Locking
import ProtocolKit
import Records
import SystemFiles
import Transactional

extension OutsideEntry {
    /// The entry of the system that a file describes.
    @Sendable package static func described(by file: SystemFile) throws(ScenarioError) -> OutsideEntry {
        switch file.service {
        case .store: try entry(file, KeyValueService.self, .consensus)
        case .lock: try entry(file, LockService.self, .locks)
        case .ring: throw ScenarioError("a ring has no servers", at: file.namePlace)
        case .bank: try entry(file, BankService.self, .commit)
        case .lists, .registers: try entry(file, TransactionService.self, .commit)
        }
    }

    private static func entry<Provided: DescribedService>(
        _ file: SystemFile, _ service: Provided.Type, _ family: SystemDescriptor.Family
    ) throws(ScenarioError) -> OutsideEntry {
        let lender = try lender(of: file, service)
        let usual = SystemSetup(file, VariantOptions(), lender: lender)
        let make: @Sendable (VariantOptions) throws(OptionError) -> DescribedSystem<Provided> = {
            options throws(OptionError) in
            try DescribedSystem(SystemSetup(file, options, lender: lender))
        }
        let compiled = CompiledLoad(service) { options, settings in
            let system = try make(options)
            return (try system.makeDriver(settings), system.promise)
        }
        let (kinds, mix) = lender.map { (type(of: $0).operationKinds, type(of: $0).defaultMix) } ?? usual.operations
        var load = LoadEntry(
            service, usual.kind(make), kinds: kinds, defaultMix: mix, keyCount: usual.keyCount, compiled)
        if usual.isMaelstrom, file.service == .store { load = load.ignoring([.valueSize]) }
        // Undoing a transfer in doubt could overdraw an account that has run empty.
        if usual.promise == "compensated" { load.accountsUnderFaults = 1_024 }
        let descriptor = SystemDescriptor(
            name: file.name, family: family, summary: file.summary.isEmpty ? "a system of your own" : file.summary,
            source: file.source, options: file.allOptions, defaultNodes: file.nodes, nodeRange: SystemFile.nodeRange)
        return OutsideEntry(descriptor, isStarted: file.start != nil, load: load)
    }

    static func lender(of file: SystemFile, _ service: any Service.Type) throws(ScenarioError) -> (
        any RealSystem
    )? {
        guard case .driver(let named, _) = file.client else { return nil }
        let (all, name) = (lenders.filter { $0.serviceName == service.name }, named.value.system.lowercased())
        guard let found = all.first(where: { $0.descriptor.name == name || $0.programName == name }) else {
            let names = all.map { $0.programName }.uniqued().joined(separator: ", ")
            throw ScenarioError(
                "no driver '\(named.value.system)' for this service; there are \(names), and http: or adapter:",
                at: named.place)
        }
        do {
            try found.descriptor.check(named.value.options)
            var options = named.value.options
            let asking = file.promise.map(found.options)?.values ?? []
            options.values += asking.filter { named.value.options[$0.name] == nil }
            return try found.init(options, for: found.descriptor)
        } catch {
            throw ScenarioError("\(error)", at: named.place)
        }
    }
}

extension RealSystem {
    fileprivate static var serviceName: String { ProvidedService.name }
    fileprivate static var schemes: [String] { Program.schemes }
    fileprivate static var addressRules: AddressRules { Program.addressRules }
}

extension SystemSetup {
    private static let webRules = AddressRules(
        scheme: "http", example: "http://10.0.0.1:8080,10.0.0.2:8080",
        passwordVariable: "a variable that a header of the system file has",
        read: { text in try AddressText.servers(in: text) { try $0.urls(lone: .user).map { try $0.checked() } } })

    fileprivate func kind(_ make: @escaping @Sendable (VariantOptions) throws(OptionError) -> some ConfiguredSystem)
        -> OutsideKind
    {
        let own = lender.map { type(of: $0) }
        var kind = OutsideKind(
            schemes: own?.schemes ?? (http == nil ? [] : ["http", "https"]),
            addressRules: own?.addressRules ?? (http == nil ? nil : Self.webRules), durabilities: file.durabilities
        ) { options throws(OptionError) in try make(options) }
        kind.isImpatientUnderFaults = lender == nil
        return kind
    }

    /// The kinds of operation that its requests allow, and a mix that has a compare-and-set if there is one.
    fileprivate var operations: (kinds: [String], mix: String) {
        switch file.service {
        case .lock: return (["acquire", "release"], "acquire=1,release=1")
        case .lists: return (["list-append", "long", "write-skew"], TransactionService.defaultMix)
        case .ring: return ([], "")
        case .bank: return (["transfer", "overdraft", "audit"], "transfer=90,overdraft=2,audit=8")
        case .registers: return (["ycsb"], "ycsb=1")
        case .store:
            // The history needs to know whether a delete has found its key.
            let deletes = verbs.contains(.delete) && http?.requests[.delete]?.missing.isEmpty != true
            let kinds = ["get", "put"] + (deletes ? ["delete"] : []) + (verbs.contains(.cas) ? ["cas"] : [])
            let swaps = verbs.contains(.cas) && (verbs.contains(.create) || promise == "linearizable")
            return (kinds, swaps ? "get=50,put=30,cas=20" : KeyValueService.defaultMix)
        }
    }

    /// Maelstrom nodes are slow, and need few keys to contend for. Whole lists stay shorter if there are more.
    fileprivate var keyCount: Int? {
        guard lender == nil else { return nil }
        if file.service == .bank { return 64 }
        return file.service == .lists ? 256 : isMaelstrom && file.service == .store ? 16 : nil
    }
}

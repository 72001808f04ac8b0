import ProtocolKit

/// The guarantee of the file system.
@_documentation(visibility: internal)
public struct FilePromise: ServicePromise {
    static let names = "names-linearizable"
    static let bytes = "synced-bytes-read-back"

    public var name: String { "linearizable names, synced bytes kept" }

    public func name(shownBy verdicts: [JudgedProperty]) -> String {
        verdicts.contains { $0.property == Self.bytes } ? name : "linearizable names"
    }
}

/// The service of a tree of files that can be appended to.
@_documentation(visibility: internal)
public enum FileService: Service {
    public typealias Operation = FileOperation
    public typealias Result = FileResult
    public typealias Promise = FilePromise
    public typealias Source = FileSource
    public typealias Judge = FileJudge

    public static var name: String { "files" }

    public static var kinds: [String] { FileOperation.Kind.allCases.map { "\($0)" } }
    public static var profile: ServiceProfile {
        var profile = ServiceProfile(
            topic: "File system", kindsWithKeys: ["rename", "list", "race", "append"],
            kindsWithValues: ["write", "read", "append", "open", "sync", "close"])
        (profile.uploads, profile.downloads) = (["write", "append"], ["read"])
        return profile
    }

    public static var defaultMix: String {
        "create=10,stat=10,delete=5,rename=10,list=5,race=15,write=20,append=5,read=20"
    }

    public static var largestValueBytes: Int? { FileLimits.transferBytes }

    public static var holdsLocks: Bool { false }

    public static func kind(of operation: FileOperation) -> Int { operation.kind.rawValue }

    public static func isDeclined(_ result: FileResult) -> Bool {
        switch result.answer {
        case .missing, .exists, .leased, .noLease: true
        case .data(let data, _): data.isEmpty
        default: false
        }
    }
}

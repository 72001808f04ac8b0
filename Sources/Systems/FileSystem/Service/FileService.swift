import ProtocolKit

/// The guarantee of the file system.
package struct FilePromise: ServicePromise {
    static let names = "names-linearizable"
    static let bytes = "synced-bytes-read-back"

    package var name: String { "linearizable names, synced bytes kept" }

    package func name(shownBy verdicts: [JudgedProperty]) -> String {
        verdicts.contains { $0.property == Self.bytes } ? name : "linearizable names"
    }
}

/// The service of a tree of files that can be appended to.
package enum FileService: Service {
    package typealias Operation = FileOperation
    package typealias Result = FileResult
    package typealias Promise = FilePromise
    package typealias Source = FileSource
    package typealias Judge = FileJudge

    package static var name: String { "files" }

    package static var kinds: [String] { FileOperation.Kind.allCases.map { "\($0)" } }
    package static var profile: ServiceProfile {
        var profile = ServiceProfile(
            topic: "File system", kindsWithKeys: ["rename", "list", "race", "append"],
            kindsWithValues: ["write", "read", "append", "open", "sync", "close"])
        (profile.uploads, profile.downloads) = (["write", "append"], ["read"])
        return profile
    }

    package static var defaultMix: String {
        "create=10,stat=10,delete=5,rename=10,list=5,race=15,write=20,append=5,read=20"
    }

    package static var largestValueBytes: Int? { FileLimits.transferBytes }

    package static var holdsLocks: Bool { false }

    package static func kind(of operation: FileOperation) -> Int { operation.kind.rawValue }

    package static func isDeclined(_ result: FileResult) -> Bool {
        switch result.answer {
        case .missing, .exists, .leased, .noLease: true
        case .data(let data, _): data.isEmpty
        default: false
        }
    }
}

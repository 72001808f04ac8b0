import CClientLibraries
import Deployments

/// A C library that is opened when it is first needed. Call ``require()`` before using its functions.
final class SharedLibrary<Functions>: @unchecked Sendable {  // constant after `init`
    let functions: Functions
    private let trouble: String?

    fileprivate init(
        _ empty: Functions, package: String, open: (UnsafeMutablePointer<Functions>?) -> UnsafePointer<CChar>?
    ) {
        var table = empty
        trouble = open(&table).map {
            "a client library can't be loaded (\(String(cString: $0))); install it with: apt-get install \(package)"
        }
        functions = table
    }

    func require() throws {
        if let trouble { throw DeploymentError(trouble) }
    }
}

/// The client libraries. After a change of a table in `libraries.h`, touch this file, which an incremental build skips.
enum Library {
    static let nghttp2 = SharedLibrary(NGHTTP2Functions(), package: "libnghttp2-14", open: openNGHTTP2Functions)
    static let openSSL = SharedLibrary(OpenSSLFunctions(), package: "libssl3", open: openOpenSSLFunctions)
    static let libPQ = SharedLibrary(LibPQFunctions(), package: "libpq5", open: openLibPQFunctions)
}

import ByteCoding
import CClientLibraries
import Deployments
import Foundation
import Glibc
import LoopbackRuntime

private var ssl: OpenSSLFunctions { _read { yield Library.openSSL.functions } }

/// The certificates with which clients check servers, and identify themselves.
final class TLSContext: @unchecked Sendable {  // OpenSSL allows threads to share a context that doesn't change
    /// The options of an address that configure TLS.
    static let optionNames = ["cacert", "capath", "cert", "key", "servername", "insecure"]

    fileprivate let handle: OpaquePointer?
    /// The name that certificates must have; nil for each server's host.
    fileprivate let serverName: String?
    fileprivate let checksServer: Bool

    /// - Parameter options: values for ``optionNames``. Without `cacert` or `capath`, the system's authorities are
    ///   trusted.
    init(_ options: [String: String]) throws {
        try Library.openSSL.require()
        handle = ssl.SSL_CTX_new(ssl.TLS_client_method())
        serverName = options["servername"]
        checksServer = !["true", "1", "on", "yes"].contains(options["insecure"]?.lowercased() ?? "")
        ssl.SSL_CTX_set_verify(handle, checksServer ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nil)
        // By default OpenSSL asks the terminal for an encrypted key's password.
        ssl.SSL_CTX_set_default_passwd_cb(handle) { _, _, _, _ in 0 }
        let trust = { [handle] (path: String) in ssl.SSL_CTX_load_verify_locations(handle, path, nil) }
        if let file = options["cacert"] {
            try load(file, "certificate of an authority", trust)
        } else if let folder = options["capath"] {
            // OpenSSL's own reading of a folder needs hashes as names, and Consul's doesn't.
            try load(folder, "certificate of an authority") { folder in
                defer { ssl.ERR_clear_error() }
                let names = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
                return names.map { trust("\(folder)/\($0)") }.max() ?? 0
            }
        } else {
            _ = ssl.SSL_CTX_set_default_verify_paths(handle)
        }
        try load(options["cert"], "certificate") { ssl.SSL_CTX_use_certificate_chain_file(handle, $0) }
        try load(options["key"] ?? options["cert"], "unencrypted key for the certificate") {
            ssl.SSL_CTX_use_PrivateKey_file(handle, $0, SSL_FILETYPE_PEM)
        }
    }

    deinit { if handle != nil { ssl.SSL_CTX_free(handle) } }

    private func load(_ path: String?, _ content: String, _ read: (String) -> Int32) throws {
        guard let path = path.map(expandingHome) else { return }
        // PEM begins so, as it is or in Base64. An error must not quote a key.
        guard access(path, F_OK) == 0 || !(path.contains("-----BEGIN") || path.hasPrefix("LS0tLS1")) else {
            throw DeploymentError("the \(content) must be given as the path of a file, not as its content")
        }
        guard access(path, R_OK) == 0 else {
            throw DeploymentError("can't read \(path): \(String(cString: strerror(errno)))")
        }
        guard read(path) == 1 else {
            throw DeploymentError("\(path) holds no \(content) in PEM format (\(lastError()))")
        }
    }
}

/// The encryption of one connection. It reads and writes buffers, and knows no socket.
final class TLSSession {
    private static let piece = 32 << 10

    /// The server's bytes, decrypted.
    var input = ByteWriter()
    /// The bytes that are still to be encrypted.
    var output = ByteWriter()
    private(set) var isEstablished = false
    let handle: OpaquePointer?
    private let (fromServer, toServer) = (ssl.BIO_new(ssl.BIO_s_mem()), ssl.BIO_new(ssl.BIO_s_mem()))
    private let context: TLSContext

    /// - Parameter application: the protocol to announce by ALPN, if any.
    init(_ context: TLSContext, host: String, application: String?) {
        self.context = context
        handle = ssl.SSL_new(context.handle)
        ssl.SSL_set_bio(handle, fromServer, toServer)
        ssl.SSL_set_connect_state(handle)
        let name = context.serverName ?? host
        if context.checksServer { _ = ssl.SSL_set1_host(handle, name) }
        if !SocketAddress.isNumeric(name) {
            name.withCString { text in
                let name = UnsafeMutableRawPointer(mutating: text)
                _ = ssl.SSL_ctrl(handle, SSL_CTRL_SET_TLSEXT_HOSTNAME, Int(TLSEXT_NAMETYPE_host_name), name)
            }
        }
        guard let application else { return }
        let list = [UInt8(application.utf8.count)] + application.utf8
        _ = ssl.SSL_set_alpn_protos(handle, list, UInt32(list.count))
    }

    deinit { ssl.SSL_free(handle) }

    /// Goes on with the handshake, and decrypts into ``input``.
    func receive(_ bytes: UnsafeRawBufferPointer) throws(Failure) {
        ssl.ERR_clear_error()
        if !bytes.isEmpty { _ = ssl.BIO_write(fromServer, bytes.baseAddress, Int32(bytes.count)) }
        var result = isEstablished ? 1 : ssl.SSL_do_handshake(handle)
        isEstablished = result == 1
        while result > 0 {
            result = Int32(input.fill(Self.piece) { Int(ssl.SSL_read(handle, $0, Int32(Self.piece))) })
        }
        guard ![SSL_ERROR_WANT_READ, SSL_ERROR_ZERO_RETURN].contains(ssl.SSL_get_error(handle, result)) else { return }
        throw Failure.unknown(.disconnected, "TLS failed: \(reason())").asRefusal()
    }

    /// Encrypts ``output``, and appends all that is to be sent.
    func send(into socket: inout ByteWriter) {
        if isEstablished, !output.isEmpty {
            // A buffer in memory takes everything. If the session has failed, reading reports that.
            _ = ssl.SSL_write(handle, output.readable.baseAddress, Int32(output.count))
            output.removeAll()
        }
        while socket.fill(Self.piece, { Int(ssl.BIO_read(toServer, $0, Int32(Self.piece))) }) > 0 {}
    }

    private func reason() -> String {
        let (check, error) = (ssl.SSL_get_verify_result(handle), lastError())
        guard check != X509_V_OK, context.checksServer, let text = ssl.X509_verify_cert_error_string(check) else {
            if error.contains("wrong version") { return "the server doesn't speak TLS" }
            return error.contains("certificate")
                ? "the server refuses the client (\(error)); check cert and key" : error
        }
        if check == X509_V_ERR_CERT_HAS_EXPIRED { return "the server's certificate has expired" }
        let isName = [X509_V_ERR_HOSTNAME_MISMATCH, X509_V_ERR_IP_ADDRESS_MISMATCH].contains(Int32(check))
        return
            "the server's certificate isn't accepted (\(String(cString: text))); set \(isName ? "servername" : "cacert")"
    }
}

private func lastError() -> String {
    defer { ssl.ERR_clear_error() }
    return ssl.ERR_reason_error_string(ssl.ERR_get_error()).map { String(cString: $0) } ?? "no reason given"
}

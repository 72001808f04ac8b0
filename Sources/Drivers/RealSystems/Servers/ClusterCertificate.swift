import Deployments
import Glibc
import ProtocolKit
import Records

/// The self-signed certificate with which the members and clients of one cluster know each other.
struct ClusterCertificate: Sendable, Codable {
    /// The names of its files in a member's folder.
    static let (file, keyFile) = ("cluster.pem", "cluster.key")

    /// The texts of the files, by name.
    let files: [String: String]

    // `openssl req` can't date a certificate back, and a host whose clock is behind would refuse it.
    private static let script = """
        cd "$1" && : >index && printf '%s\\n' '[ca]' default_ca=own '[own]' database=index new_certs_dir=. rand_serial=yes \\
            default_md=sha256 policy=names x509_extensions=uses '[names]' commonName=supplied '[uses]' \\
            basicConstraints=CA:TRUE extendedKeyUsage=serverAuth,clientAuth "subjectAltName=$2" >config &&
        openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout \(keyFile) -subj /CN=coordbench -out request &&
        openssl ca -batch -notext -config config -selfsign -keyfile \(keyFile) -in request -startdate 20200101000000Z -days 365 -out \(file)
        """

    /// Declares the option that asks for a certificate where the members would go without one.
    static func option(_ options: inout OptionReader) -> Bool {
        options.toggle(
            "mutual-tls", default: false,
            "whether a managed cluster on loopback keeps other users out by a certificate, which costs throughput")
    }

    /// Makes a key and a certificate for IP addresses with the program `openssl`.
    ///
    /// - Parameter folder: a path that is used meanwhile.
    init(for hosts: [String], in folder: String) throws {
        _ = try ServerProgram.find("openssl", chosen: nil, installation: "apt-get install openssl")
        files = try Self.inPrivateFolder(folder) {
            let names = hosts.uniqued().map { "IP:\($0)" }.joined(separator: ",")
            let ended = try ChildProgram.run(["/bin/sh", "-c", Self.script, "sh", folder, names], seconds: 30)
            guard ended.status == 0 else {
                throw DeploymentError("openssl made no certificate for the cluster: \(ended.output.suffix(400))")
            }
            return try [Self.file, Self.keyFile].reduce(into: [:]) {
                $0[$1] = String(decoding: try AtomicFile.read("\(folder)/\($1)"), as: UTF8.self)
            }
        }
    }

    /// The TLS context with which clients check the members and identify themselves.
    func context(in folder: String) throws -> TLSContext {
        try Self.inPrivateFolder(folder) {
            for (name, text) in files { try AtomicFile.write(text, to: "\(folder)/\(name)") }
            let path = "\(folder)/\(Self.file)"
            return try TLSContext(["cacert": path, "cert": path, "key": "\(folder)/\(Self.keyFile)"])
        }
    }

    private static func inPrivateFolder<Value>(_ folder: String, _ body: () throws -> Value) throws -> Value {
        try AtomicFile.makeFolder(folder)
        chmod(folder, 0o700)
        defer { FileTree.remove(folder) }
        return try body()
    }
}

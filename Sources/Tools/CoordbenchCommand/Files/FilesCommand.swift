import ArgumentParser
import ByteCoding
import Glibc
import LoopbackRuntime
import RESP
import Records
import UserText

/// `coordbench files`
struct FilesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "files",
        abstract: "Puts, gets and lists files on a served file-system.",
        discussion: """
            After 'coordbench serve file-system --client-port 7000':

              coordbench files put notes.txt /home/notes.txt --connect 127.0.0.1:7000
              coordbench files list /home --connect 127.0.0.1:7000
              coordbench files get /home/notes.txt copy.txt --connect 127.0.0.1:7000

            put replaces no file, and ends when all bytes are synced. Until then the file is called .put-NUMBER. \
            get replaces the local file once it has all \
            bytes. list prints each name with its bytes, or with the number of names in a directory.
            """)

    enum Action: String, CaseIterable, ExpressibleByArgument { case put, get, list }

    /// The bytes of one append or read.
    private static let transferBytes = 1 << 20

    @Argument(help: "What to do.")
    var action: Action

    @Argument(help: "For put and get the source and the destination, for list a directory.")
    var paths: [String]

    @Option(help: ArgumentHelp("The client address of any node.", valueName: "host:port"))
    var connect: String

    @OptionGroup var secret: SecretFlag

    func validate() throws {
        guard paths.count == (action == .list ? 1 : 2) else {
            throw ValidationError("Write 'put LOCAL PATH', 'get PATH LOCAL' or 'list PATH'.")
        }
        guard !paths.contains("-") else { throw ValidationError("Write /dev/stdin or /dev/stdout in place of '-'.") }
        // Arguments that aren't UTF-8 arrive with replacement characters, so different names would become one.
        guard !paths.contains(where: { $0.unicodeScalars.contains("\u{FFFD}") }) else {
            throw ValidationError("A name isn't valid UTF-8.")
        }
    }

    func run() throws {
        var cluster = FileConnection(to: try SocketAddress(parsing: connect), password: try secret.secret()?.text)
        do {
            switch action {
            case .put: try put(paths[0], at: Bytes(paths[1]), &cluster)
            case .get: try get(Bytes(paths[0]), into: paths[1], &cluster)
            case .list:
                try list(
                    Bytes(paths[0].count > 1 && paths[0].hasSuffix("/") ? String(paths[0].dropLast()) : paths[0]),
                    &cluster)
            }
        } catch let error as FileConnection.Failure {
            Terminal.note(Printable.line("Error: \(paths[action == .put ? 1 : 0]): \(error.reason)"))
            throw EndedWith(status: error.status)
        }
    }

    private func put(_ local: String, at path: Bytes, _ cluster: inout FileConnection) throws {
        let file = open(local, O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { throw RuntimeError.cannotRead(path: local, reason: String(cString: strerror(errno))) }
        defer { close(file) }
        var data = try Self.nextTransfer(of: file, named: local)
        let exists = FileConnection.Failure(reason: "it exists already", status: .cannotCreate)
        guard try cluster.ask(["FS.STAT", path]) == .null else { throw exists }
        // The file gets its name only when it is whole, so a failure leaves nothing in the way of another try.
        let verifier = "\(Int64.random(in: 1 ... .max))"
        let folder = path.array.lastIndex(of: UInt8(ascii: "/")).map { path.array[...$0] } ?? []
        let partial = Bytes(folder + Array(".put-\(verifier)".utf8))
        var first = cluster
        _ = try cluster.parts(["FS.CREATE", partial, Bytes(verifier)], count: 4)
        do {
            let lease = Bytes("\(try FileConnection.number(try cluster.parts(["FS.OPEN", partial], count: 2)[0]))")
            while !data.isEmpty {
                _ = try FileConnection.number(try cluster.ask(["FS.APPEND", lease, data], failingWith: .cannotWrite))
                data = try Self.nextTransfer(of: file, named: local)
            }
            _ = try FileConnection.number(try cluster.ask(["FS.CLOSE", lease], failingWith: .cannotWrite))
            guard try cluster.parts(["FS.RENAME", partial, path], count: 4)[0] == .ok else { throw exists }
        } catch {
            _ = (try? cluster.ask(["FS.DELETE", partial])) ?? (try? first.ask(["FS.DELETE", partial]))
            throw error
        }
    }

    private static func nextTransfer(of file: Int32, named name: String) throws(RuntimeError) -> Bytes {
        var bytes = [UInt8](repeating: 0, count: transferBytes)
        var filled = 0
        while filled < transferBytes {
            let count = bytes.withUnsafeMutableBytes { read(file, $0.baseAddress! + filled, transferBytes - filled) }
            if count == 0 { break }
            guard count > 0 || errno == EINTR else {
                throw .cannotRead(path: name, reason: String(cString: strerror(errno)))
            }
            filled += max(0, count)
        }
        return Bytes(bytes)[0..<filled]
    }

    /// Copies the bytes that were synced when it began.
    private func get(_ path: Bytes, into local: String, _ cluster: inout FileConnection) throws {
        let status = try cluster.parts(["FS.STAT", path], count: 4)
        guard status[1] == .simple("file") else {
            throw FileConnection.Failure(reason: "it is a directory", status: .usage)
        }
        let length = try FileConnection.number(status[2])
        let replaced = FileConnection.Failure(reason: "it was replaced while it was read", status: .unavailable)
        var bytes: [UInt8] = []
        while bytes.count < length {
            let count = min(Self.transferBytes, length - bytes.count)
            let words = ["FS.READ", path, Bytes("\(bytes.count)"), Bytes("\(count)")]
            guard case .bulk(let data) = try cluster.parts(words, count: 2)[1], !data.isEmpty else {
                throw replaced
            }
            data.withUnsafeBytes { bytes.append(contentsOf: $0) }
        }
        guard try cluster.parts(["FS.STAT", path], count: 4)[3] == status[3] else { throw replaced }
        try AtomicFile.write(bytes, to: local)
    }

    private func list(_ path: Bytes, _ cluster: inout FileConnection) throws {
        var lines: [Bytes: String] = [:]
        var cursor = 0
        repeat {
            let page = try cluster.parts(["FS.LIST", path, Bytes("\(cursor)")], count: 2)
            guard case .array(let entries) = page[1] else { throw FileConnection.Failure(unexpected: page[1]) }
            for entry in entries {
                guard case .array(let parts) = entry, parts.count == 4, case .bulk(let name) = parts[0] else {
                    throw FileConnection.Failure(unexpected: entry)
                }
                let mark = parts[1] == .simple("file") ? "" : "/"
                lines[name] = "\(try FileConnection.number(parts[2]))\t\(Printable.line(name.text))\(mark)\n"
            }
            cursor = try FileConnection.number(page[0])
        } while cursor > 0
        guard !lines.isEmpty else { return }
        try Terminal.write(lines.sorted { $0.key < $1.key }.map(\.value).joined())
    }
}

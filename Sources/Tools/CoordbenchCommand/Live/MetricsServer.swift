import Dispatch
import Glibc
import LoopbackRuntime
import Measurement
import Records
import Synchronization

/// Serves the figures of the current trial over HTTP, to this machine only.
final class MetricsServer: LiveView {
    let address: SocketAddress
    private let page = Mutex(MetricsPage())
    // A dispatch source may be cancelled from any thread.
    private nonisolated(unsafe) let source: any DispatchSourceRead

    /// The timeout and the size limit for reading a request.
    private static let patienceMilliseconds: Int32 = 1_000
    private static let mostBytes = 8 << 10

    /// - Throws: `RuntimeError` if the port is taken.
    init(port: UInt16) throws(RuntimeError) {
        let listener: Int32
        (listener, address) = try Socket.listen(on: SocketAddress(host: "127.0.0.1", port: port))
        source = DispatchSource.makeReadSource(
            fileDescriptor: listener, queue: DispatchQueue(label: "coordbench.metrics"))
        source.setCancelHandler(handler: Self.closing(listener))
        source.setEventHandler(handler: answering(listener))
        source.activate()
    }

    deinit { source.cancel() }

    func show(_ moment: LiveMoment) { page.withLock { $0.moment = moment } }

    func ended(_ moment: LiveMoment, _ record: TrialRecord) {
        page.withLock { page in
            page.moment = nil
            page.trialsEnded += 1
        }
    }

    func ended(afterNanoseconds: UInt64) { source.cancel() }

    private static func closing(_ listener: Int32) -> @Sendable () -> Void { { close(listener) } }

    private func answering(_ listener: Int32) -> @Sendable () -> Void {
        { [weak self] in
            guard let self, let client = Socket.accept(listener) else { return }
            defer { close(client) }
            let request = Self.request(from: client)
            var answer = Self.answer(to: request, page: page.withLock { $0 })
            answer.withUTF8 { bytes in _ = send(client, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL)) }
            shutdown(client, Int32(SHUT_WR))
        }
    }

    /// Reads the request line, which is empty if the client sends nothing in time.
    private static func request(from client: Int32) -> String {
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 1024)
        let end = MonotonicClock.now() + UInt64(patienceMilliseconds) * 1_000_000
        while bytes.count < mostBytes, MonotonicClock.now() < end {
            var descriptor = pollfd(fd: client, events: Int16(POLLIN), revents: 0)
            guard poll(&descriptor, 1, patienceMilliseconds) > 0 else { break }
            let count = read(client, &chunk, chunk.count)
            guard count > 0 else { break }
            bytes += chunk[..<count]
            if bytes.suffix(4) == [13, 10, 13, 10] { break }
        }
        return String(decoding: bytes.prefix { $0 != 13 }, as: UTF8.self)
    }

    static func answer(to request: String, page: MetricsPage) -> String {
        let words = request.split(separator: " ")
        let (status, body): (String, String) =
            if words.count < 2 || words[0] != "GET" {
                ("405 Method Not Allowed", "only GET is possible\n")
            } else if words[1] != "/metrics" {
                ("404 Not Found", "the figures are at /metrics\n")
            } else {
                ("200 OK", page.text)
            }
        return "HTTP/1.1 \(status)\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
            + "Content-Length: \(body.utf8.count)\r\nConnection: close\r\n\r\n\(body)"
    }
}

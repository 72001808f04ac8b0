import ByteCoding
import CClientLibraries
import Glibc

private var http2: NGHTTP2Functions { _read { yield Library.nghttp2.functions } }

/// One call of gRPC: a stream of HTTP/2 with messages in each direction.
final class GRPCStream {
    /// How a call ended.
    struct Status {
        /// The code of gRPC, which is 0 for success; nil if the stream ended without one.
        var code: Int?
        var message = ""
        var httpStatus = ""
    }

    /// The work that fails if the connection ends; nil for a stream that outlives any work.
    fileprivate let work: Pending?
    fileprivate var id: Int32 = 0
    fileprivate var outgoing: [UInt8] = []
    fileprivate var sent = 0
    fileprivate var incoming: [UInt8] = []
    fileprivate var status = Status()
    /// Takes each message as it arrives; nil for a call with one request and one response.
    fileprivate let onMessage: ((Bytes) -> Void)?
    /// Whether the client may send further messages.
    fileprivate var isSending: Bool
    fileprivate let onEnd: (Status, _ response: Bytes?) -> Void

    init(_ work: Pending?, onMessage: ((Bytes) -> Void)? = nil, onEnd: @escaping (Status, Bytes?) -> Void) {
        self.work = work
        self.onMessage = onMessage
        self.onEnd = onEnd
        isSending = onMessage != nil
    }

    fileprivate func append(_ message: [UInt8]) {
        outgoing.reserveCapacity(outgoing.count + message.count + 5)
        outgoing.append(0)
        withUnsafeBytes(of: UInt32(message.count).bigEndian) { outgoing += $0 }
        outgoing += message
    }

    /// Removes the complete messages from the input. A compressed one never completes, since none was allowed.
    fileprivate func takeMessages(_ body: (Bytes) -> Void) {
        guard incoming.count >= 5 else { return }
        let all = Bytes(incoming)
        var place = 0
        while all.count - place >= 5, all[place] == 0 {
            let end = place + 5 + (1...4).reduce(0) { $0 << 8 | Int(all[place + $1]) }
            guard end <= all.count else { break }
            body(all[place + 5..<end])
            place = end
        }
        incoming = Array(incoming[place...])
    }
}

/// A connection of gRPC, on nghttp2.
class GRPCConnection: StreamConnection {
    private var session: OpaquePointer?
    private var streams: [Int32: GRPCStream] = [:]
    /// The events from nghttp2's callbacks, during which the session mustn't be freed.
    private var events: [(stream: GRPCStream, hasEnded: Bool)] = []
    private var hasSettings = false
    private var hasInput = false
    private var isTooLong = false
    private let fields = HeaderFields()

    override var protocolName: String { "gRPC" }
    override var application: String? { "h2" }

    /// Called when the server has sent its settings.
    func didGreet() { becomeReady() }

    /// Sends a further header field with every later call.
    final func addField(_ name: String, _ value: String) { fields.add(name, value) }

    /// Starts a call with its first message.
    final func start(_ stream: GRPCStream, method: StaticString, _ message: [UInt8]) {
        if let work = stream.work { carry(work) }
        stream.append(message)
        var provider = nghttp2_data_provider(
            source: nghttp2_data_source(ptr: Unmanaged.passUnretained(stream).toOpaque()), read_callback: Self.provide)
        fields.setPath(method)
        stream.id = http2.nghttp2_submit_request(session, nil, fields.list, fields.list.count, &provider, nil)
        streams[stream.id] = stream
        if stream.id < 0 { return end(Self.failure(Int(stream.id))) }
        flushLater()
    }

    /// Sends a further message of a call.
    final func send(_ message: [UInt8], on stream: GRPCStream) {
        guard isOpen else { return }
        stream.append(message)
        _ = http2.nghttp2_session_resume_data(session, stream.id)
        flushLater()
    }

    /// Tells the server that a call gets no further message.
    final func finishSending(on stream: GRPCStream) {
        guard isOpen else { return }
        stream.isSending = false
        _ = http2.nghttp2_session_resume_data(session, stream.id)
        flushLater()
    }

    override func begin() {
        let host = endpoint.host.contains(":") ? "[\(endpoint.host)]" : endpoint.host
        for (name, value) in [
            (":path", ""), (":method", "POST"), (":scheme", endpoint.tls == nil ? "http" : "https"),
            (":authority", host.first == "/" ? "localhost" : "\(host):\(endpoint.address.port)"),
            ("content-type", "application/grpc"), ("te", "trailers"),
        ] { fields.add(name, value) }
        let callbacks = Self.makeCallbacks()
        _ = http2.nghttp2_session_client_new(&session, callbacks, Unmanaged.passUnretained(self).toOpaque())
        http2.nghttp2_session_callbacks_del(callbacks)
        let settings = [(NGHTTP2_SETTINGS_ENABLE_PUSH, UInt32(0)), (NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, 1 << 30)]
            .map { nghttp2_settings_entry(settings_id: Int32($0.rawValue), value: $1) }
        _ = http2.nghttp2_submit_settings(session, 0, settings, settings.count)
        _ = http2.nghttp2_session_set_local_window_size(session, 0, 0, 1 << 30)
        flushLater()
    }

    override func flush() {
        var bytes: UnsafePointer<UInt8>?
        while session != nil, case let count = http2.nghttp2_session_mem_send(session, &bytes), count != 0 {
            guard count > 0 else { return end(Self.failure(count)) }
            append { $0.write(raw: UnsafeRawBufferPointer(start: bytes, count: count)) }
        }
        super.flush()
        deliver()
    }

    override func receive(_ input: UnsafeRawBufferPointer) throws(Failure) -> Int {
        let wasGreeted = hasSettings
        if !hasInput {
            guard input.count >= 4 else { return 0 }
            // A server's first frame is SETTINGS, whose type is 4.
            guard input[3] == 4 else { throw .malformed("no HTTP/2") }
            hasInput = true
        }
        let count = http2.nghttp2_session_mem_recv(
            session, input.baseAddress?.assumingMemoryBound(to: UInt8.self), input.count)
        guard count >= 0 else { throw Self.failure(count) }
        guard !isTooLong else { throw .unknown(.disconnected, "an answer is longer than 64 MiB") }
        flushLater()
        if hasSettings, !wasGreeted { didGreet() }
        deliver()
        guard !isOpen || http2.nghttp2_session_want_read(session) != 0 else {
            throw .unknown(.disconnected, "the server ended the connection")
        }
        return input.count
    }

    private func deliver() {
        var place = 0
        while place < events.count {
            let (stream, hasEnded) = events[place]
            place += 1
            var response: Bytes?
            stream.takeMessages { if let onMessage = stream.onMessage { onMessage($0) } else { response = $0 } }
            guard hasEnded, streams.removeValue(forKey: stream.id) != nil else { continue }
            stream.onEnd(stream.status, response)
        }
        events.removeAll(keepingCapacity: true)
    }

    override func takeUnanswered() -> [Pending] {
        defer { (streams, events) = ([:], []) }
        return streams.values.compactMap(\.work)
    }

    override func release() {
        if let session = session.take() { http2.nghttp2_session_del(session) }
        super.release()
    }

    private static func failure(_ code: Int) -> Failure {
        .unknown(
            .disconnected, "HTTP/2 failed: \(http2.nghttp2_strerror(Int32(code)).map { String(cString: $0) } ?? "")")
    }
}

// The callbacks of nghttp2.
extension GRPCConnection {
    private static func makeCallbacks() -> OpaquePointer? {
        var callbacks: OpaquePointer?
        _ = http2.nghttp2_session_callbacks_new(&callbacks)
        http2.nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks) { _, frame, context in
            if frame?.pointee.hd.type == UInt8(NGHTTP2_SETTINGS.rawValue) { owner(context)?.hasSettings = true }
            return 0
        }
        http2.nghttp2_session_callbacks_set_on_header_callback(callbacks) {
            _, frame, name, nameCount, value, valueCount, _, context in
            guard let frame, let stream = owner(context)?.streams[frame.pointee.hd.stream_id] else { return 0 }
            func isNamed(_ word: StaticString) -> Bool {
                guard let name, nameCount == word.utf8CodeUnitCount else { return false }
                return memcmp(name, word.utf8Start, nameCount) == 0
            }
            var text: String { String(decoding: UnsafeBufferPointer(start: value, count: valueCount), as: UTF8.self) }
            if isNamed("grpc-status") { stream.status.code = Int(text) }
            if isNamed("grpc-message") { stream.status.message = text }
            if isNamed(":status") { stream.status.httpStatus = text }
            return 0
        }
        http2.nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks) { _, _, id, bytes, count, context in
            guard let connection = owner(context), let stream = connection.streams[id] else { return 0 }
            stream.incoming += UnsafeBufferPointer(start: bytes, count: count)
            if stream.incoming.count > StreamConnection.longestAnswer { connection.isTooLong = true }
            if stream.onMessage != nil { connection.events.append((stream, false)) }
            return 0
        }
        http2.nghttp2_session_callbacks_set_on_stream_close_callback(callbacks) { _, id, _, context in
            guard let connection = owner(context), let stream = connection.streams[id] else { return 0 }
            connection.events.append((stream, true))
            return 0
        }
        return callbacks
    }

    private static let provide: nghttp2_data_source_read_callback = { _, _, buffer, room, flags, source, _ in
        guard let pointer = source?.pointee.ptr, let buffer else { return 0 }
        let stream = Unmanaged<GRPCStream>.fromOpaque(pointer).takeUnretainedValue()
        let count = min(room, stream.outgoing.count - stream.sent)
        guard count > 0 || !stream.isSending else { return Int(NGHTTP2_ERR_DEFERRED.rawValue) }
        stream.outgoing.copyBytes(from: stream.sent, count: count, to: buffer)
        stream.sent += count
        guard stream.sent == stream.outgoing.count else { return count }
        (stream.outgoing, stream.sent) = ([], 0)
        if !stream.isSending { flags?.pointee |= NGHTTP2_DATA_FLAG_EOF.rawValue }
        return count
    }
}

private func owner(_ context: UnsafeMutableRawPointer?) -> GRPCConnection? {
    context.map { Unmanaged<GRPCConnection>.fromOpaque($0).takeUnretainedValue() }
}

extension [UInt8] {
    fileprivate func copyBytes(from start: Int, count: Int, to buffer: UnsafeMutablePointer<UInt8>) {
        _ = UnsafeMutableBufferPointer(start: buffer, count: count).initialize(
            fromContentsOf: self[start..<start + count])
    }
}

/// The header fields of a connection's calls, in memory that nghttp2 can refer to. The first is the path.
private final class HeaderFields {
    private(set) var list: [nghttp2_nv] = []
    private var texts: [UnsafeMutableBufferPointer<UInt8>] = []

    deinit { for text in texts { text.deallocate() } }

    func add(_ name: String, _ value: String) {
        let flags = NGHTTP2_NV_FLAG_NO_COPY_NAME.rawValue | NGHTTP2_NV_FLAG_NO_COPY_VALUE.rawValue
        list.append(
            nghttp2_nv(
                name: keep(name), value: keep(value), namelen: name.utf8.count, valuelen: value.utf8.count,
                flags: UInt8(flags)))
    }

    func setPath(_ path: StaticString) {
        (list[0].value, list[0].valuelen) = (UnsafeMutablePointer(mutating: path.utf8Start), path.utf8CodeUnitCount)
    }

    private func keep(_ text: String) -> UnsafeMutablePointer<UInt8>? {
        let copy = UnsafeMutableBufferPointer<UInt8>.allocate(capacity: text.utf8.count + 1)
        _ = copy.initialize(fromContentsOf: Array(text.utf8) + [0])
        texts.append(copy)
        return copy.baseAddress
    }
}

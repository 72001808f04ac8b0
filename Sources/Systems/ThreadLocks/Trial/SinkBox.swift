/// A box that passes a sink to a thread and back.
final class SinkBox<Sink: LatencySink>: @unchecked Sendable {
    // @unchecked: used by one thread at a time; handed over by starting and joining it.
    var sink: Sink

    init(_ sink: Sink) {
        self.sink = sink
    }
}

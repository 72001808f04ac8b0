import Glibc

/// A dedicated thread for blocking work: Dispatch's shared pool grows by one thread a second when blocked.
package struct OwnThread {
    private let handle: pthread_t

    private final class Body {
        let run: @Sendable () -> Void
        init(_ run: @escaping @Sendable () -> Void) { self.run = run }
    }

    /// Starts the thread. A detached thread must not be joined.
    package init(isDetached: Bool = false, _ run: @escaping @Sendable () -> Void) throws(MeasurementError) {
        var handle = pthread_t()
        let body = Unmanaged.passRetained(Body(run))
        let code = pthread_create(
            &handle, nil,
            { argument in
                Unmanaged<Body>.fromOpaque(argument!).takeRetainedValue().run()
                return nil
            }, body.toOpaque())
        guard code == 0 else {
            body.release()
            throw .system(call: "pthread_create", code: code, path: nil)
        }
        self.handle = handle
        if isDetached { pthread_detach(handle) }
    }

    /// Waits for the thread's end.
    package func join() {
        pthread_join(handle, nil)
    }
}

/// A result that a thread passes to the thread that joins it.
final class Handed<Value>: @unchecked Sendable {  // written before the thread ends, read after the join
    var value: Value
    init(_ value: Value) { self.value = value }
}

import Glibc

/// A thread of its own, outside any pool: a waiter that blocks here delays no other work.
struct TrialThread {
    private let handle: pthread_t

    private final class Body {
        let run: @Sendable () -> Void
        init(_ run: @escaping @Sendable () -> Void) { self.run = run }
    }

    /// Starts a thread that runs `body`.
    init(_ body: @escaping @Sendable () -> Void) throws(ThreadLockError) {
        let box = Unmanaged.passRetained(Body(body))
        var handle = pthread_t()
        let status = pthread_create(
            &handle, nil,
            { argument in
                guard let argument else { return nil }
                Unmanaged<Body>.fromOpaque(argument).takeRetainedValue().run()
                return nil
            }, box.toOpaque())
        guard status == 0 else {
            box.release()
            throw .threadRefused(errno: status)
        }
        self.handle = handle
    }

    /// Starts a thread for each body. If the system refuses one, those that did start exit without doing any work.
    static func start(
        _ bodies: [@Sendable () -> Void], _ control: TrialControl
    ) throws(ThreadLockError) -> [TrialThread] {
        var threads: [TrialThread] = []
        for body in bodies {
            do throws(ThreadLockError) {
                threads.append(try TrialThread(body))
            } catch {
                control.cancel()
                for thread in threads { thread.join() }
                throw error
            }
        }
        return threads
    }

    /// Waits until the thread has ended.
    func join() {
        pthread_join(handle, nil)
    }
}

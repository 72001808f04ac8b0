import Glibc
import Synchronization

private let spawning = Mutex(())

/// Holds ``spawnProcess(_:input:output:errors:extras:)`` back while `body` has descriptors that a child would inherit.
package func withoutOtherSpawns(_ body: () throws -> Void) throws {
    try spawning.withLock { _ in try body() }
}

/// Starts a program in a process group of its own, so that Ctrl-C reaches only the parent, which then stops its children
/// in order. The child has no blocked signals and default dispositions: a child of a Dispatch thread would inherit others.
///
/// - Parameters:
///   - input: the descriptor for standard input.
///   - output: the file to which standard output is appended; nil to write to `input`.
///   - errors: the file to which standard error is appended; nil for the parent's own.
///   - extras: at most two further descriptors, which become numbers 8 and 9.
/// - Returns: nil if it can't be started; `errno` says why.
package func spawnProcess(_ words: [String], input: Int32, output: String?, errors: String?, extras: [Int32] = [])
    -> pid_t?
{
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    posix_spawn_file_actions_adddup2(&actions, input, 0)
    if output == nil { posix_spawn_file_actions_adddup2(&actions, input, 1) }
    for case (let descriptor, let path?) in [(STDOUT_FILENO, output), (STDERR_FILENO, errors)] {
        posix_spawn_file_actions_addopen(&actions, descriptor, path, O_WRONLY | O_CREAT | O_APPEND, 0o644)
    }
    // A descriptor may have the number that an earlier one is to get.
    let copies = extras.map { fcntl($0, F_DUPFD_CLOEXEC, 10) }
    defer { for copy in copies { close(copy) } }
    for (copy, number) in zip(copies, Int32(8)...) { posix_spawn_file_actions_adddup2(&actions, copy, number) }
    var attributes = posix_spawnattr_t()
    posix_spawnattr_init(&attributes)
    defer { posix_spawnattr_destroy(&attributes) }
    var none = sigset_t()
    var all = sigset_t()
    sigemptyset(&none)
    sigfillset(&all)
    posix_spawnattr_setsigmask(&attributes, &none)
    posix_spawnattr_setsigdefault(&attributes, &all)
    posix_spawnattr_setpgroup(&attributes, 0)
    posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP))
    var arguments: [UnsafeMutablePointer<CChar>?] = words.map { strdup($0) }
    arguments.append(nil)
    defer { for argument in arguments { free(argument) } }
    var process: pid_t = 0
    let result = spawning.withLock { _ in posix_spawn(&process, words[0], &actions, &attributes, arguments, environ) }
    if result != 0 { errno = result }
    return result == 0 ? process : nil
}

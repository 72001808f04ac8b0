import Variants

/// Why a lock can't be created or used, or a trial can't be run.
public enum ThreadLockError: Error, Equatable, Sendable, CustomStringConvertible {
    /// No lock has this name.
    case unknownLock(name: String, known: [String])
    /// The options are invalid.
    case options(OptionError)
    /// A part of the load isn't in its range.
    case loadOutOfRange(name: String, value: String, allowed: String)
    /// A critical section would last as long as the whole window, or longer.
    case sectionOutlastsWindow(sectionNanoseconds: UInt64, windowNanoseconds: UInt64)
    /// The system couldn't create a thread.
    case threadRefused(errno: Int32)
    /// A thread released a lock that it didn't hold.
    case notHeld
    /// A thread asked for a lock that it held.
    case alreadyHeld

    /// A message that explains the error and how to fix it.
    public var description: String {
        switch self {
        case .unknownLock(let name, let known):
            "no in-process lock is called '\(name)'; there are \(known.joined(separator: ", "))"
        case .options(let error): "\(error)"
        case .loadOutOfRange(let name, let value, let allowed):
            "\(name) is \(value); it must be in \(allowed)"
        case .sectionOutlastsWindow(let section, let window):
            "a critical section of \(section) ns doesn't fit into a window of \(window) ns; shorten it, or measure for longer"
        case .threadRefused(let errno):
            "the system refused to start a thread (error \(errno)); ask for fewer threads"
        case .notHeld: "this thread can't release the lock: it doesn't hold it"
        case .alreadyHeld: "this thread holds the lock already; release it before asking again"
        }
    }
}

import Glibc

/// This process's limit of open files, which its children inherit.
package enum OpenFiles {
    private static let resource = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    /// More than the largest trial needs.
    private static let enough: rlim_t = 1 << 18

    /// The highest limit that the process may give itself.
    package static var limit: Int {
        var limits = rlimit()
        return getrlimit(resource, &limits) == 0 ? Int(clamping: limits.rlim_max) : .max
    }

    /// Raises the soft limit, often 1,024, as far as the hard limit allows.
    package static func raiseLimit() {
        var limits = rlimit()
        guard getrlimit(resource, &limits) == 0, limits.rlim_cur < enough else { return }
        limits.rlim_cur = min(limits.rlim_max, enough)
        setrlimit(resource, &limits)
    }
}

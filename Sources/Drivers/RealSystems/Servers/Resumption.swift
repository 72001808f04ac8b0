import Records

/// What restarted nodes may do before their next crash, while they finish half-done requests and the users wait.
struct Resumption {
    /// A timer may finish the requests.
    static let usualNanoseconds = UInt64.seconds(2)
    /// The time for requests to the keys in doubt. A node may finish a half-done write only then.
    static let touchNanoseconds = UInt64.seconds(1)
    private static let mostTouches = 2
    private static let longNanoseconds = UInt64.seconds(10)
    /// So many restarts in a row may make one change, and later ones more. Each may begin with the same changes.
    private static let singleChanges = 6

    /// The wait for a slow timer.
    private let longestNanoseconds: UInt64
    /// Whether a recovery has made a change after the usual time.
    var isLate = false
    /// Those since the latest crash in service.
    private var restarts = 0
    private var touches = 0
    private var crashesAtTestedSteps = 0
    private var isAtTestedStep = false

    /// - Parameter lateWorkNanoseconds: see ``Observations/lateWorkNanoseconds``.
    init(lateWorkNanoseconds: UInt64 = 0) {
        longestNanoseconds = max(Self.longNanoseconds, lateWorkNanoseconds + Self.usualNanoseconds)
    }

    var allowedChanges: Int { 1 + max(0, restarts - Self.singleChanges) }

    /// The new steps come first, since those requests may write as usual ones do, and so cost rounds.
    var allowsTouch: Bool { isAtTestedStep && touches < Self.mostTouches }

    /// The wait after the usual one.
    ///
    /// Quick restarts keep a slow timer from firing, so the work adds up. One long wait after all steps then shows it.
    var furtherNanoseconds: UInt64 {
        let isAfterAllSteps = isAtTestedStep && crashesAtTestedSteps == 1 && touches == 0
        return isLate || isAfterAllSteps ? longestNanoseconds - Self.usualNanoseconds : 0
    }

    mutating func noteCrash(at target: CrashTarget) {
        restarts = 0
        touches = 0
        isAtTestedStep = target != .newStep
        if isAtTestedStep { crashesAtTestedSteps += 1 }
    }

    mutating func noteRestart() { restarts += 1 }

    mutating func noteTouch() { touches += 1 }
}

/// Why a record or a results folder can't be read or written.
public enum RecordError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The file or folder can't be opened or read.
    case unreadable(path: String, reason: String)
    case truncated(path: String)
    case malformed(path: String, reason: String)
    case otherSchema(path: String, found: String?, expected: String)
    /// The file was written by a newer program.
    case newerSchema(path: String, found: String, newest: String)
    /// A field is missing, has the wrong type or is invalid.
    case wrongField(path: String, field: String, reason: String)
    case notResults(path: String)
    /// The folder can't be created or written to.
    case cannotCreate(path: String, reason: String)
    /// The folder already holds results, and replacing them is not allowed.
    case alreadyThere(path: String)
    case inUse(path: String)
    /// A file has a name that coordbench needs, and coordbench hasn't written it.
    case notOurs(path: String)
    case cannotWrite(path: String, reason: String)
    /// The run ended before all of its trials had finished.
    case cutOff(path: String, trials: Int, planned: Int)
    /// A trial that the run lists is not there.
    case trialMissing(path: String)

    public var description: String {
        switch self {
        case .unreadable(let path, let reason): "can't read \(path): \(reason)"
        case .truncated(let path):
            "\(path) is truncated: writing or copying it was interrupted; run the trial again"
        case .malformed(let path, let reason): "\(path) is not JSON: \(reason)"
        case .otherSchema(let path, let found, let expected):
            "\(path) is not a \(expected) file" + (found.map { ": it says \($0)" } ?? ": it names no schema")
        case .newerSchema(let path, let found, let newest):
            "\(path) has schema \(found), this program reads up to \(newest): use the newer coordbench"
        case .wrongField(let path, let field, let reason):
            "\(path) is damaged at '\(field)': \(reason)"
        case .notResults(let path):
            "\(path) holds no results (no run.json): name the folder that a run wrote, such as results/latest"
        case .cannotCreate(let path, let reason):
            "can't create results in \(path): \(reason); choose another folder or change its permissions"
        case .alreadyThere(let path):
            "\(path) holds the results of another run: choose another folder"
        case .inUse(let path): "another run is writing to \(path): choose another folder, or wait until it has ended"
        case .notOurs(let path):
            "\(path) wasn't written by coordbench, or was changed since: move it away or choose another folder"
        case .cannotWrite(let path, let reason):
            "can't write \(path): \(reason); free some space or choose another folder"
        case .cutOff(let path, let trials, let planned):
            "the run in \(path) was cut off \(trials < planned ? "after \(trials) of \(planned) trials" : "before its end"); "
                + "resume it, or run it again into another folder"
        case .trialMissing(let path): "the trial \(path) is listed in run.json but is missing"
        }
    }

    /// Whether the error is in creating (exit code 73), writing (74) or reading (65).
    public enum Trouble: Sendable, Hashable {
        case reading
        case creating
        case writing
    }

    /// The category that determines the exit code.
    public var trouble: Trouble {
        switch self {
        case .cannotCreate, .alreadyThere, .inUse, .notOurs: .creating
        case .cannotWrite: .writing
        default: .reading
        }
    }
}

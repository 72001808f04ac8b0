import Analysis
import Builds
import Gates
import Harness
import Health
import InputFiles
import LoadGeneration
import LoopbackRuntime
import Measurement
import Placement
import ProtocolKit
import RESPServers
import Ranks
import Records
import ThreadLocks
import Workload

/// The program's exit codes. Only `doctor --connect` uses the generic failure code 1.
enum ExitStatus: Int32, CaseIterable {
    /// Done, pass, correct.
    case done = 0
    /// A cluster's health has a warning. This code and the next two are those of Nagios.
    case healthWarning = 1
    case healthFailure = 2
    /// A threshold or gate failed, B is worse than A, or a cluster's health is unknown.
    case thresholdFailed = 3
    /// A checker found a violation.
    case violated = 4
    /// Unknown or not valid.
    case inconclusive = 5
    /// The command line or scenario is wrong.
    case usage = 64
    /// Data is unreadable or corrupt.
    case unreadable = 65
    /// A required resource is missing or doesn't respond.
    case unavailable = 69
    /// Our own bug.
    case software = 70
    /// A file or folder can't be created.
    case cannotCreate = 73
    /// Writing failed.
    case cannotWrite = 74
    /// Interrupted; partial results are saved.
    case interrupted = 130

    /// The status's line in the reference.
    var meaning: String {
        switch self {
        case .done: "Every row is correct and valid, a gate passed, or a comparison shows no regression."
        case .healthWarning: "`doctor --connect` has a warning."
        case .healthFailure: "`doctor --connect` found a failure."
        case .thresholdFailed:
            "A gate failed, B regressed, a `--fail-if` condition holds, or `--find-max` found no rate that passes. "
                + "For `doctor --connect`, the health is unknown."
        case .violated:
            "A checker found a violation, `torture` a defect, or `simulate --audit` a cost that differs from the paper."
        case .inconclusive:
            "The result is inconclusive, which is never a pass. A verdict is `unknown`, a row isn't valid, a gate "
                + "lacks data, or a search found no answer. `doctor` found a serious problem on this machine."
        case .usage: "The command line, or a scenario, system, trace or gate file, is wrong."
        case .unreadable: "A history, baseline, results folder or data folder is unreadable or damaged."
        case .unavailable:
            "A server, build or MPI rank is missing or doesn't answer, or a load would harm a running server."
        case .software: "coordbench has a bug."
        case .cannotCreate: "A file can't be created."
        case .cannotWrite: "A file can't be written."
        case .interrupted:
            "Ctrl-C interrupted the command. Partial results are saved. After a finding, `torture` exits with 4."
        }
    }

    /// Maps an error to its status, or returns nil for an unknown error type.
    init?(for error: any Error) {
        switch error {
        case is ScenarioError, is OptionError, is FaultTextError, is WorkloadError, is ThresholdError,
            is CommandNameError:
            self = .usage
        case ComparisonError.otherHost, ComparisonError.unknownHost: self = .inconclusive
        case ComparisonError.notPaired: self = .unreadable
        case is ComparisonError, is PairedDesignError: self = .usage
        case CatalogueError.cannotRun: self = .unavailable
        case is CatalogueError: self = .usage
        case is UnreadableHistory, is BaselineError, is UnreadableKeys: self = .unreadable
        case let error as RecordError:
            switch error.trouble {
            case .reading: self = .unreadable
            case .creating: self = .cannotCreate
            case .writing: self = .cannotWrite
            }
        case is OutputError: self = .cannotWrite
        case BuildError.unreadable: self = .usage
        case BuildError.cannotKeep: self = .cannotCreate
        case BuildError.interrupted, is GateInterrupted: self = .interrupted
        case is BuildError: self = .unavailable
        case is TrialPoolError: self = .unreadable
        case ErrorRateError.notACluster, ErrorRateError.otherSubject: self = .usage
        case is ErrorRateError: self = .inconclusive
        case is LostData: self = .unreadable
        case let error as RuntimeError:
            switch error {
            case .invalidAddress, .unsupportedFault: self = .usage
            case .cannotListen, .socket, .noAnswer, .malformedAnswer, .inUse, .nodeFailed, .allNodesEnded:
                self = .unavailable
            case .nodeEnded(_, let status):
                self = ExitStatus(rawValue: status).flatMap { $0 == .done ? nil : $0 } ?? .unavailable
            case .cannotWrite: self = .cannotWrite
            case .cannotRead, .corrupt, .recordsLost, .foreignData, .otherFormat, .mixedFormats: self = .unreadable
            }
        case ThreadLockError.threadRefused: self = .unavailable
        case is ThreadLockError, is PlacementError: self = .usage
        case is MeasurementError, is TrialError, is ServerCommandError, is DeploymentError, is RankError:
            self = .unavailable
        default: return nil
        }
    }

    /// The status of a cluster's health.
    init(_ level: HealthFinding.Level) {
        switch level {
        case .ok, .accepted: self = .done
        case .warning: self = .healthWarning
        case .failure: self = .healthFailure
        case .unknown: self = .thresholdFailed
        }
    }

    /// The status of a run.
    init(_ judgement: RunJudgement) {
        switch judgement {
        case .violated: self = .violated
        case .interrupted: self = .interrupted
        case .thresholdFailed: self = .thresholdFailed
        case .inconclusive: self = .inconclusive
        case .passed: self = .done
        }
    }
}

import Deployments
import Measurement
import Records
import UserText

/// The running servers that can serve at a trial's start, and those that it does without.
struct Attendance {
    /// The addresses that get the load, and their statuses.
    private(set) var present: [(address: String, status: MemberStatus)] = []
    /// Each of the others with the reason.
    private(set) var absences: [String] = []

    /// - Parameter spares: whether the load can do without some addresses. Otherwise all must answer.
    init(of servers: some ServerGroup, _ request: DeploymentRequest, spares: Bool) throws {
        let names = request.plan.connect
        let control = try Control(names: names) { request.isCancelled }
        let outcomes = control.askEach(Array(names.indices), within: .seconds(10)) { servers.status(of: $0, $1, $2) }
        let answers = outcomes.compactMap { try? $0.get() }
        for (server, outcome) in outcomes.enumerated() {
            if case .failure(let failure) = outcome, spares, !failure.isRefusal, !answers.isEmpty {
                absences.append(Self.absence(of: names[server], failure))
                continue
            }
            let status = try control.explained(outcome, of: server)
            if spares, status.version != nil, status.leader == nil, answers.contains(where: { $0.leader != nil }) {
                absences.append("\(names[server]) knows no leader")
            } else {
                present.append((names[server], status))
            }
        }
    }

    /// The servers that don't answer at a trial's end, each with the reason.
    static func losses(of servers: some ServerGroup, _ request: DeploymentRequest) -> [String] {
        let names = request.plan.connect
        guard !request.isCancelled, let control = try? Control(names: names, isCancelled: { request.isCancelled })
        else { return [] }
        let outcomes = control.askEach(Array(names.indices), within: .seconds(2)) { servers.status(of: $0, $1, $2) }
        return zip(names, outcomes).compactMap { name, outcome in
            if case .failure(let failure) = outcome, !failure.isRefusal { absence(of: name, failure) } else { nil }
        }
    }

    private static func absence(of name: String, _ failure: Failure) -> String {
        "\(name) is down (\(Printable.line(String(failure.text.prefix(200)))))"
    }

    var warnings: [String] { absences.map { "\($0), so the load went to the other servers" } }

    /// Adds the absences to an error of the others, which may lack a quorum.
    func explained(_ error: any Error) -> any Error {
        absences.isEmpty || !(error is DeploymentError)
            ? error
            : DeploymentError(
                "\(absences.listed()), and the other servers take no load, as if they had no quorum: \(error)")
    }
}

import Deployments

// Only the nodes of a system file are checked, so the table goes away with their folders.
extension PostgreSQLServers: ReplicatedServers {
    private var markTable: String { "\"\(tag)marks\"" }

    func write(mark: Int, among running: [Int], _ control: Control) throws {
        let statements =
            Self.withoutStandbys
            + "CREATE TABLE IF NOT EXISTS \(markTable) (mark int); INSERT INTO \(markTable) VALUES (\(mark))"
        // A standby refuses. A second primary must not get the mark.
        try control.askAny(of: self) { _ = try run(statements, on: $0, control) }
    }

    func servers(lacking mark: Int, among running: [Int], _ control: Control) -> [String] {
        let query = "SELECT mark FROM \(markTable) WHERE mark = \(mark)"
        return running.filter { (try? run(query, on: $0, control)) != ["\(mark)"] }.map { "node \($0)" }
    }
}

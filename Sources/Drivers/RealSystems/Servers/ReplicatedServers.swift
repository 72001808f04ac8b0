/// Servers whose replicas get no load. Only a write that reaches a replica shows that it follows its primary.
protocol ReplicatedServers: ServerGroup {
    /// Writes a number through the primaries, beside the load's data.
    func write(mark: Int, _ control: Control) throws

    /// Whether a read finds that number, for each server that should have it, by its port.
    func read(mark: Int, _ control: Control) -> [UInt16: Bool]
    /// The ports of the replicas that the servers at some ports stream their writes to, as far as they name them.
    func followers(of ports: [UInt16], _ control: Control) -> [UInt16]
    /// Looks for servers at the nodes' other ports, if the clients' addresses aren't those of the data.
    ///
    /// - Returns: whether each node's server is known.
    func findServers(in layout: Layout, _ control: Control) -> Bool
}

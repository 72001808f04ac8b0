/// A deployment in which a deposed member may go on serving its clients.
package protocol RedirectingDeployment: Deployment {
    /// Sends the clients to the members that hold the data now. It is called between the load and the final reads.
    func redirectClients()
}

/// An outside system whose deployment slows links and syncs down, and says itself which of them it can't.
package protocol SlowableSystem {
    /// Whether its deployment can count elections.
    var countsElections: Bool { get }

    /// Whether this many servers send messages to each other.
    func hasLinks(among members: Int) -> Bool

    /// How to give the product an election timeout; nil if nothing is to be said.
    func advice(onElection milliseconds: Int) -> (product: String, text: String)?
}

import RESP

// A node with a secret serves a client only after `AUTH`, or `HELLO` with `AUTH`, as Redis does with `requirepass`.

extension NodeHost {
    /// The longest command of a client that hasn't shown the secret.
    static var strangerBytes: Int { 4 << 10 }

    /// Admits a client whose command has the secret. Otherwise it answers the command, and ends the connection if the
    /// secret was wrong.
    @inline(never)
    func admit(_ client: ClientConnection, by command: RESPCommand) {
        let place: Int? =
            if command.matches("AUTH"), (2...3).contains(command.count) {
                command.count - 1
            } else if command.matches("HELLO"), command.count >= 5 {
                (2..<command.count - 2).first { command.matches("AUTH", at: $0) }.map { $0 + 2 }
            } else {
                nil
            }
        guard let place else {
            return answer(client, client.beginRequest(), with: .error("NOAUTH Authentication required."))
        }
        client.isAdmitted = configuration.secret?.matches(command[place]) ?? true
        guard !client.isAdmitted else { return }
        answer(client, client.beginRequest(), with: .error("WRONGPASS invalid username-password pair"))
        client.isClosing = true
    }
}

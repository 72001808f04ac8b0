/// A timeout or lease that a user has chosen, beside the default that it replaces. Times are in nanoseconds.
package struct ChosenTimeout: Sendable, Hashable {
    /// The choice as the user writes it: `election-ms=100`, `--timeout 1s`.
    package let words: String
    package let chosen: UInt64
    /// The default on one machine.
    package let usual: UInt64
    /// The longest round trip that this default suits, in milliseconds.
    package let suits: Int

    package init(_ words: String, chosen: UInt64, usual: UInt64, suits: Int = Pace.usualMilliseconds) {
        (self.words, self.chosen, self.usual, self.suits) = (words, chosen, usual, suits)
    }

    /// The timeouts among a system's options. A pace that the options set counts as the choice of all defaults.
    package static func all(in options: VariantOptions, of descriptor: SystemDescriptor) -> [ChosenTimeout] {
        descriptor.options.filter { $0.rule == .timeout }.compactMap { option in
            guard let usual = UInt64(option.defaultValue).map(UInt64.milliseconds) else { return nil }
            if let text = options[option.name], let chosen = UInt64(text) {
                // 0 switches a timer off.
                return chosen == 0
                    ? nil : ChosenTimeout("\(option.name)=\(text)", chosen: .milliseconds(chosen), usual: usual)
            }
            return options.pace.map {
                ChosenTimeout("\(Pace.option)=\($0.milliseconds)", chosen: $0.timeout(usual), usual: usual)
            }
        }
    }

    /// Says which of some timeouts are too short for a pace; nil if none is.
    ///
    /// A timeout is too short if it spans fewer round trips than its default does.
    ///
    /// - Parameter enough: a number of round trips that no timeout needs to exceed.
    package static func objection(to timeouts: [ChosenTimeout], at pace: Pace, enough: UInt64 = .max) -> String? {
        var short: [String] = []
        for timeout in timeouts where !short.contains(timeout.words) {
            let needed = timeout.usual / UInt64(timeout.suits) * UInt64(pace.milliseconds)
            if timeout.chosen < needed, timeout.chosen / enough < pace.nanoseconds { short.append(timeout.words) }
        }
        guard !short.isEmpty else { return nil }
        let (verb, pronoun) = short.count == 1 ? ("is", "it") : ("are", "them")
        return "\(short.joined(separator: " and ")) \(verb) too short for round trips of \(pace.milliseconds) ms; "
            + "raise \(pronoun), or leave \(pronoun) out"
    }
}

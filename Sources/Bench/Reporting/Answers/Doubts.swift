import Records

/// Caveats about a run's results.
enum Doubts {
    static func sentences(for results: LoadedResults) -> [Sentence] {
        unsound(results.records) + besidesValidity(for: results) + single(results.records) + simulated(results.records)
    }

    /// The caveats that no mark on a row stands for.
    static func besidesValidity(for results: LoadedResults, explainsVerdicts: Bool = true) -> [Sentence] {
        causes(results.records) + unproved(explainsVerdicts ? results.records : [])
            + beyondAssumptions(results.records) + unfinishedChanges(results.records) + sparse(results.records)
            + Finality.sentences(for: results.records) + idle(results.records) + incomplete(results)
            + shortCounts(results.records) + unequal(results.records)
    }

    /// Says in one line each that the machine was busy, that trials ran once, and that they were simulated.
    static func brief(for records: [TrialRecord]) -> [String] {
        let alone = records.count { $0.blocks == nil }
        let once = "\(of(alone, records.count, isFirst: true)) ran once; --repetitions 5 shows how far runs differ."
        let rows = ResultRow.all(of: records).filter { $0.gravestDoubt != .noisyHost }
        let isBusy = rows.flatMap(\.records).contains {
            $0.validity.has(.noiseUnchecked) || $0.validity.has(.noisyHost)
        }
        return (isBusy ? ["The processors were busy, so other work may have disturbed the figures."] : [])
            + (single(records).isEmpty ? [] : [once])
            + (simulated(records).isEmpty ? [] : ["Simulated: only messages and syncs take time, and processors none."])
    }

    /// Says that the operations in flight at the ends of a counted window weigh on its throughput.
    private static func shortCounts(_ records: [TrialRecord]) -> [Sentence] {
        let short = records.map(\.plan).first {
            $0.isClosedLoop && ($0.requests ?? .max) / 20 < $0.clients * $0.inFlight
        }
        guard let short, case let users = short.clients * short.inFlight else { return [] }
        return [doubt("With \(users) operations in flight, a throughput needs at least --requests \(20 * users).")]
    }

    /// Says that a bare algorithm is ranked beside a product.
    private static func unequal(_ records: [TrialRecord]) -> [Sentence] {
        let isMixed = Topic.sorting(records).contains { _, ranked in
            // A served system of our own gives its name in the place of a version.
            ranked.contains { $0.subjectVersion?.contains(".") == true || $0.plan.isFromFile }
                && ranked.contains { $0.subjectVersion == nil && $0.plan.subject.startsNodes && !$0.plan.isFromFile }
        }
        let text =
            "coordbench's own systems are bare algorithms, and a product has its own storage, client protocol and "
            + "features. So a ranking of both doesn't compare the algorithms alone."
        return isMixed ? [Sentence(topic: "Unequal work", text: text)] : []
    }

    /// Says that figures come from the simulator, and what it leaves out.
    static func simulated(_ records: [TrialRecord]) -> [Sentence] {
        let count = records.count(where: \.plan.runsInSimulator)
        guard count > 0 else { return [] }
        let text =
            "\(of(count, records.count, isFirst: true)) ran in virtual time, in which processors take no time. The figures "
            + "follow from the delays of messages and syncs alone."
        return [Sentence(topic: "Simulated", text: text)]
    }

    /// Reports missing or damaged parts of the run.
    static func incomplete(_ results: LoadedResults) -> [Sentence] {
        let missing = results.run.missingTrials ?? []
        let isWhole = Set(results.records.map(\.plan.number) + missing.map(\.number)).count >= results.run.plannedTrials
        let problems = results.problems.filter { if case .cutOff = $0 { missing.isEmpty || !isWhole } else { true } }
        return missing.orderedGroups(by: \.variant).map { variant, own in
            let trials = own.count == 1 ? "Trial \(own[0].number)" : "\(own.count) trials"
            let cause = own[0].reason.prefix { !$0.isNewline }.prefix(300)
            return Sentence(topic: "Missing", text: "\(trials) of \(variant) could not be run: \(cause).", tone: .doubt)
        }
            + problems.map { problem in
                guard case .cutOff = problem else {
                    return Sentence(topic: "Incomplete", text: "\(problem).", tone: .doubt)
                }
                let isDrill = results.records.contains(where: \.plan.isDrill)
                let text = isDrill ? "The drill was cut off, so see to your servers." : "\(problem)."
                return Sentence(topic: "Incomplete", text: text + shortWindow(in: results.records), tone: .doubt)
            }
    }

    /// A heading states the planned length, which an interrupted trial didn't reach.
    private static func shortWindow(in records: [TrialRecord]) -> String {
        let short = records.filter { $0.isInterrupted && $0.windowNanoseconds < $0.plan.windowNanoseconds }
        guard let longest = short.map(\.windowNanoseconds).max() else { return "" }
        let length = HumanUnits.duration(Double(longest))
        guard short.count == 1 else { return " \(short.count) trials measured for at most \(length)." }
        return " \(records.count == 1 ? "The trial" : "Trial \(short[0].plan.number)") measured for only \(length)."
    }

    private static func doubt(_ text: String) -> Sentence { Sentence(topic: "In doubt", text: text, tone: .doubt) }

    private static func unsound(_ records: [TrialRecord]) -> [Sentence] {
        // Noise must not hide a graver reason.
        let reasons = records.map(\.doubts).compactMap { all in
            all.first { !$0.isOfMachine } ?? all.first
        }
        guard !reasons.isEmpty else { return [] }
        let counts = Validity.Reason.allCases.map { reason in (reason, reasons.count { $0 == reason }) }
            .filter { $0.1 > 0 }.sorted { $0.1 > $1.1 }
        let words = counts.map { "\($0.rawValue)\(reasons.count == 1 ? "" : " \($1)")" }.joined(separator: ", ")
        let isOfMachine = reasons.allSatisfy(\.isOfMachine)
        return [
            doubt(
                "The figures of \(of(reasons.count, records.count)) can't be relied upon: \(words)."
                    + (isOfMachine ? " Don't compare them with those of another run." : ""))
        ]
    }

    /// The servers' error messages, except where errors are expected: under faults, and when a search overloads them.
    private static func causes(_ records: [TrialRecord]) -> [Sentence] {
        let unexpected = records.filter { record in
            // The servers may have recovered from a drill, and refuse the clients for another reason.
            if !record.plan.connect.isEmpty, record.endsWithSomeFailures { return true }
            return record.plan.faults.isEmpty && record.plan.search == nil
                && (!record.plan.connect.isEmpty || record.arrivals.completed < record.arrivals.offered)
        }
        let errors = ServerErrorRecord.joined(unexpected.flatMap { $0.serverErrors ?? [] }).sorted {
            $0.count > $1.count
        }
        // These counts include connections and the warm-up, so they would contradict an outage's count of operations.
        guard unexpected.contains(where: \.unplannedOutages.isEmpty) else {
            return errors.prefix(1).map {
                Sentence(topic: "Errors", text: "Most often \($0.server): \($0.words).", tone: .doubt)
            }
        }
        let rest = errors.dropFirst(3).reduce(UInt64(0)) { $0 &+ $1.count }
        return errors.prefix(3).enumerated().map { place, error in
            let more = place == 2 && rest > 0 ? " Other errors came \(RecoverySection.times(Int(clamping: rest)))." : ""
            return Sentence(topic: "Errors", text: "\(error).\(more)", tone: .doubt)
        }
    }

    private static func unproved(_ records: [TrialRecord]) -> [Sentence] {
        let reasons = records.unproved.compactMap { record in
            record.verdict.reason.map { record.isInterrupted && !$0.contains("interrupt") ? "interrupted; \($0)" : $0 }
        }
        guard let first = reasons.first else { return [] }
        let others = Set(reasons).count > 1 ? ", for example" : ""
        return [doubt("\(of(reasons.count, records.count, isFirst: true)) can't be proved correct\(others): \(first).")]
    }

    private static func beyondAssumptions(_ records: [TrialRecord]) -> [Sentence] {
        let beyond = records.filter { $0.brokenAssumption != nil && $0.undoneBlocks ?? 0 == 0 }
        guard let reason = beyond.first?.brokenAssumption else { return [] }
        let names = beyond.map(\.plan.variant).uniqued().listed()
        let example = beyond.count > 1 ? " For example, " : " "
        return [
            doubt(
                "With \(names), the run went beyond what the algorithm tolerates, so the verdict covers only the history."
                    + "\(example)\(reason).")
        ]
    }

    private static func unfinishedChanges(_ records: [TrialRecord]) -> [Sentence] {
        let late = records.filter(\.hasUnfinishedChange)
        guard !late.isEmpty else { return [] }
        return [
            doubt(
                "With \(late.map(\.plan.variant).uniqued().listed()), a change of the members hadn't ended with the "
                    + "window, and the figures of moves leave it out. It needs a longer --duration, and all members up."
            )
        ]
    }

    /// Says that a move was of the keys that had been written, which may be few of those that the load can name.
    private static func sparse(_ records: [TrialRecord]) -> [Sentence] {
        let keys = records.filter { $0.changesDone != nil }.map(\.plan.workload.keyCount).max() ?? 0
        guard keys > 1_000 else { return [] }
        let text =
            "At most 1,000 of the \(HumanUnits.number(Double(keys))) keys are loaded beforehand, and only written keys "
            + "move. A full store needs a --warm-up that writes the others."
        return [Sentence(topic: "In doubt", text: text)]
    }

    /// Says that the gaps between rare arrivals count as time without service, in records that don't list their outages.
    static func idle(_ records: [TrialRecord]) -> [Sentence] {
        let rates = records.filter { !$0.plan.faults.isEmpty && !$0.listsOutages }.compactMap(\.plan.offeredPerSecond)
        guard let rate = rates.min(), rate > 0, rate < 50 else { return [] }
        return [
            doubt(
                "At \(HumanUnits.rate(rate)), operations arrive \(HumanUnits.duration(1e9 / rate)) apart on average, and "
                    + "such gaps count as time without service. This revision doesn't count them; run the trials again."
            )
        ]
    }

    /// Warns that a single repetition doesn't show run-to-run variation.
    private static func single(_ records: [TrialRecord]) -> [Sentence] {
        let alone = records.count { $0.blocks == nil }
        let isStruck = records.contains { !$0.plan.faults.isEmpty }
        guard alone > 1 || isStruck, records.allSatisfy({ $0.plan.repetition == 1 && $0.plan.search == nil }) else {
            return []
        }
        let subject =
            alone == records.count
            ? "\(alone == 1 ? "The" : "Each") trial ran once, so its"
            : alone == 1 ? "1 trial ran once and alone, so its" : "\(alone) trials ran once and alone, so their"
        return [
            Sentence(topic: "In doubt", text: "\(subject) run-to-run variation is unknown; --repetitions 5 shows it.")
        ]
    }

    private static func of(_ part: Int, _ all: Int, isFirst: Bool = false) -> String {
        if part == all {
            return all == 1 ? (isFirst ? "The trial" : "the trial") : (isFirst ? "All trials" : "all trials")
        }
        return "\(part) of \(all) trials"
    }
}

extension ServerErrorRecord {
    /// The text without the parentheses of a connection's failure.
    fileprivate var words: String {
        text.first == "(" && text.last == ")" ? String(text.dropFirst().dropLast()) : "'\(text)'"
    }
}

import UserText
import Analysis
import Records

extension TortureResult {
    /// The rounds, faults and operations so far.
    package var totals: String {
        let faults = summaries.flatMap(\.landed.values).reduce(0, +)
        let operations = summaries.reduce(0) { $0 + Int($1.operations) }
        return
            "\(counted(summaries.reduce(0) { $0 + $1.rounds }, "round")), \(counted(faults, "fault")), \(counted(operations, "operation"))"
    }

    /// The report for a terminal, the worst system first.
    package func text(in style: TextStyle) -> String {
        let told = summaries.filter { !isSurvey || $0.defect != nil || $0.doubt != nil }.sorted {
            $0.outcome > $1.outcome
        }
        let blocks = told.flatMap { $0.blocks(isInterrupted: isInterrupted) } + (isSurvey ? survey : [])
        return TextRenderer(style: style).text(Document(title: "", blocks: blocks))
    }

    private var survey: [Block] {
        let reached = summaries.filter { $0.rounds > 0 }
        let rows = reached.map { own in
            [own.system]
                + [own.rounds, own.provedRounds, own.landed.values.reduce(0, +), Int(own.operations)].map {
                    HumanUnits.count($0)
                }
        }
        let extent = "\(reached.count) of \(summaries.count) systems, with \(totals)"
        let sentence =
            outcome == .passed
            ? Sentence(text: "Nothing was found in \(extent). Name a system for a verdict on it.")
            : Sentence(text: "The search of \(extent), is not a pass.", tone: .doubt)
        return [
            .sentences([sentence]), .table(Table(["system", "#rounds", "#correct", "#faults", "#operations"], rows)),
        ]
    }
}

extension TortureSummary {
    private var time: String { "\((nanoseconds + 500_000_000) / 1_000_000_000) s" }

    func blocks(isInterrupted: Bool = false) -> [Block] {
        guard let defect else {
            let reason = doubt ?? (isInterrupted ? "the search was interrupted" : gap)
            let headline =
                reason.map {
                    Sentence(text: "Nothing is proved about \(system), which is not a pass: \($0).", tone: .doubt)
                }
                ?? Sentence(
                    text:
                        "No defect was found in \(system): no wrong answer, no dead node, and service always came back.",
                    tone: .good)
            return [.sentences([headline]), .sentences(account + remarks)] + command("To run that round again:")
        }
        let story =
            round?.record.map { EvidencePage.story(of: $0, defect) }
            ?? [.sentences([Sentence(topic: "FOUND", text: "\(defect.summary) (\(system)).", tone: .bad)])]
        let words =
            repeats.map { "This command showed it in \($0.shown) of \($0.runs) more runs:" }
            ?? "To run that round again:"
        var lanes: [Block] = []
        if let record = round?.record, let evidence = record.evidence, !record.faults.isEmpty {
            lanes = [.pageOnly([.chart(NodeLanes(record, evidence).chart)])]
        }
        let rarity =
            repeats?.shown == 0
            ? [Sentence(text: "The finding rests on the recorded round. It needs rare timing.")] : []
        return story + lanes + [.sentences([Sentence(text: course)] + rarity + remarks)] + command(words)
    }

    private var course: String {
        let found = "Found after \(time)"
        guard let strikes = round?.strikes, strikes < firstStrikes else { return found + "." }
        return found
            + (strikes == 0 ? ". It needs no fault." : ", and reduced from \(firstStrikes) faults to \(strikes).")
    }

    private var account: [Sentence] {
        var lines = [
            (
                "Rounds",
                "\(rounds) in \(time); " + (provedRounds == rounds && rounds > 1 ? "all" : "\(provedRounds)")
                    + " proved correct."
            )
        ]
        let faults = FaultKind.allCases.compactMap { kind in
            landed[kind].map { "\(HumanUnits.count($0)) \(kind.rawValue)" }
        }
        lines.append(("Faults in those", faults.isEmpty ? "none." : faults.joined(separator: ", ") + "."))
        lines.append(
            (
                "Operations in those",
                HumanUnits.count(operations)
                    + (operationKinds.isEmpty ? "." : " (\(operationKinds.joined(separator: ", "))).")
            ))
        if let (changes, leaders) = leadership {
            lines.append(("Leaders", "\(counted(changes, "change")) seen; \(leaders) of \(nodes) nodes led."))
        }
        if !commands.isEmpty {
            lines.append(
                ("Client port", commands.map { "\(HumanUnits.count($0)) \($1)" }.joined(separator: ", ") + "."))
        }
        for (reason, kinds) in FaultKind.allCases.orderedGroups(by: { exclusions[$0] }) {
            if let reason {
                lines.append(("Not tried", "\(kinds.map(\.rawValue).joined(separator: ", ")) (\(reason))."))
            }
        }
        return lines.map { Sentence(text: "\($0): \($1)") }
    }

    private var remarks: [Sentence] { notes.map { Sentence(text: $0) } }

    /// The page of the kept round, and its command. Neither is broken into lines.
    private func command(_ words: String) -> [Block] {
        guard let round else { return [] }
        guard let record = round.record else { return [.command("Evidence:", "\(round.folder)/events.txt")] }
        let page = "\(round.folder)/\(EvidencePage.path(of: record) ?? "report.html")"
        return [.command(words, ShellText.text(of: round.commandLine)), .command("Evidence:", page)]
    }
}

private func counted(_ count: Int, _ noun: String) -> String {
    "\(HumanUnits.count(count)) \(noun)\(count == 1 ? "" : "s")"
}

import ArgumentParser
import Harness
import InputFiles
import Isolation
import Records
import Verification

/// `coordbench check`
struct CheckCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "check",
        abstract: "Checks a recorded history against a consistency model.",
        discussion: """
            Reads histories in Jepsen's formats (EDN maps or log lines) and in JSON, and detects the format \
            automatically. The same checkers judge every measurement of coordbench.

              coordbench check history.edn --model cas-register
              coordbench check etcd.log --model cas-register --failed-cas mismatch
              coordbench check kv.txt --model kv --consistency sequential --svg violation.svg
              coordbench check history.edn --model list-append --consistency snapshot-isolation
              jq -c '.[]' history.json | coordbench check - --model register --format json

            Models: \(HistoryModel.listing)

            Models of transactions: list-append (steps [:append key element] and [:r key list]); \
            rw-register ([:w key value] and [:r key value]); bank (:transfer, and :read of all balances). They are \
            checked against an isolation level.

            An event is {:process 0, :type :invoke, :f :read, :value nil}, in EDN or JSON; types are invoke, ok, fail \
            (it certainly had no effect) and info (the outcome is unknown). With several keys, the value is [key \
            value], and [key nil] when a read is sent; or the event has a :key. In a log, a line with a process, a \
            type, a function and a value is an event. JSON may instead have one operation on a line:

              {"client":3,"op":"put","key":"k7","value":12,"outcome":"ok","invoked":1000,"returned":2400}

            The file may be compressed with gzip. The output says what was skipped or assumed.

            Exit codes: 0 correct, 4 violated, 5 unknown, 65 if the file can't be read as a history.
            """)

    @Argument(help: "The file; '-' is standard input.", completion: .file())
    var file: String

    @Option(help: "The data model: \(CheckedModel.allValueStrings.joined(separator: ", ")).")
    var model: CheckedModel

    @Option(
        help:
            "The consistency model, or the isolation level of transactions, for which linearizable means strict-serializable."
    )
    var consistency = CheckedConsistency.operations(.linearizable)

    @Option(help: "The output format: text or json.")
    var format = ListFormat.text

    @Option(help: "A file for a drawing of the violation, if there is one.", completion: .file(extensions: ["svg"]))
    var svg: String?

    @Option(help: "The time limit for checking. If it is exceeded, the verdict is unknown.")
    var budget = "60s"

    @Option(help: "The meaning of a failed cas: nothing (it had no effect) or mismatch (the value differed).")
    var failedCas = HistoryReader.FailedCompareAndSet.nothing

    @Option(help: "The value that the register, or every key, begins with, such as 0. The default is nil.")
    var initial: String?

    @Flag(help: "Order events as in the file, ignoring their times and indices.")
    var ignoreTimes = false

    @Option(help: "The maximum number of operations to read. A longer history gets the verdict unknown.")
    var mostOperations = 10_000_000

    @Option(help: "The money in a bank. The default is the total of the first read.")
    var total: Int64?

    @Flag(help: "A bank's transfers may overdraw accounts.")
    var negativeBalances = false

    func run() throws {
        guard let budget = Quantity.duration(budget), budget > 0 else {
            throw ScenarioError(
                "budget can't be '\(budget)': a number with a unit, such as 60s", at: .commandLine("--budget"))
        }
        guard (1...100_000_000).contains(mostOperations) else {
            throw ScenarioError(
                "\(mostOperations) operations; 1 to 100000000 are possible", at: .commandLine("--most-operations"))
        }
        guard model == .bank || (total == nil && !negativeBalances) else {
            throw ScenarioError(
                "only model bank has balances", at: .commandLine(total == nil ? "--negative-balances" : "--total"))
        }
        let finding = try finding(within: .nanoseconds(Int64(clamping: budget)))
        if let svg, let counterexample = finding.verdict.counterexample {
            try AtomicFile.write(counterexample.svg, to: svg)
        }
        switch format {
        case .json: try Terminal.write(JSONText.of(finding))
        case .text: try Terminal.write(finding.text)
        }
        if !finding.verdict.isCorrect {
            throw EndedWith(status: finding.verdict.isViolated ? .violated : .inconclusive)
        }
    }

    private func finding(within budget: Duration) throws -> CheckFinding {
        guard initial == nil || model.takesInitialValue else {
            let advice =
                model == .transactions(.register) ? "; begin the history with a transaction that writes it" : ""
            throw ScenarioError("model \(model.name) has no initial value\(advice)", at: .commandLine("--initial"))
        }
        let input = try HistoryInput(file)
        var model = model
        if model == .operations(.append), TransactionReader.holdsTransactions(try input.start()) {
            model = .transactions(.listAppend)
        }
        let transactions = {
            TransactionCheck(
                input: input, level: try consistency.level(for: model), limit: mostOperations, ignoresTimes: ignoreTimes
            )
        }
        switch model {
        case .transactions(let model): return try transactions().run(model, budget: budget)
        case .bank: return try transactions().runBank(total: total, allowsNegative: negativeBalances)
        case .set:
            return try SetHistoryCheck(
                isLinearizable: try consistency.isSetLinearizable(), limit: mostOperations, ignoresTimes: ignoreTimes
            ).run(input)
        case .operations(let operations):
            var reader = HistoryReader(
                model: operations, failedCompareAndSet: failedCas, limit: mostOperations, ignoresTimes: ignoreTimes)
            reader.initial = initial
            return try HistoryCheck(reader: reader, consistency: try consistency.model(for: model), budget: budget).run(
                input)
        }
    }
}

extension HistoryModel {
    /// Each model with its operations.
    static var listing: String {
        """
        register (:read, :write); cas-register (and :cas [old new]); kv (:get, :put, :delete, :cas and :append of a \
        text, on keys); append (:append a value, :read the list); mutex (:acquire, :release); set (:add an \
        element, :read all).
        """
    }
}

extension HistoryReader.FailedCompareAndSet: ExpressibleByArgument {}

import Isolation
import Verification

/// Reads a history from a text, in chunks of a few bytes.
func read(_ text: String, _ model: TransactionReader.Model = .listAppend, limit: Int = .max) throws -> TransactionReader
{
    try TransactionReader(model, limit: limit, ignoresTimes: false, source: chunks(of: text))
}

func chunks(of text: String) -> () throws(HistoryError) -> [UInt8] {
    var rest = Array(text.utf8)[...]
    return {
        defer { rest = rest.dropFirst(997) }
        return Array(rest.prefix(997))
    }
}

/// A history in which all transactions overlap. Each is its steps, after `fail ` or `info ` unless it commits.
func concurrent(_ transactions: [String]) -> String {
    let parts = transactions.map { $0.hasPrefix("[") ? ("ok", $0) : (String($0.prefix(4)), String($0.dropFirst(5))) }
    return
        (parts.enumerated().map { "{:process \($0), :type :invoke, :f :txn, :value [\($1.1)]}" }
        + parts.enumerated().map { "{:process \($0), :type :\($1.0), :f :txn, :value [\($1.1)]}" }).joined(
            separator: "\n")
}

func findings(_ text: String, _ model: TransactionReader.Model = .listAppend) throws -> IsolationFindings {
    try IsolationFindings(of: try read(text, model).history, searching: IsolationLevel.allCases) { _, _ in false }
}

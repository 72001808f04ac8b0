import UserText

package enum ScenarioPlace: Sendable, Hashable, CustomStringConvertible {
    /// In a file; line and column count from 1.
    case file(path: String, line: Int, column: Int)
    /// On the command line, as this flag or argument.
    case commandLine(String)
    case builtIn

    /// `consensus.yaml:7:5`, `--clients`, `default`.
    package var description: String {
        switch self {
        case .file(let path, let line, let column): "\(path):\(line):\(column)"
        case .commandLine(let flag): flag
        case .builtIn: "default"
        }
    }
}

/// A value and where it was written, so that a later check can name the place.
package struct Placed<Value: Sendable>: Sendable {
    package var value: Value
    package var place: ScenarioPlace

    package init(_ value: Value, at place: ScenarioPlace) {
        self.value = value
        self.place = place
    }

    /// Transforms the value and keeps its source location.
    package func map<Other: Sendable, Failure: Error>(
        _ transform: (Value) throws(Failure) -> Other
    ) throws(Failure) -> Placed<Other> {
        Placed<Other>(try transform(value), at: place)
    }
}

extension Placed: Equatable where Value: Equatable {}

/// An error in a scenario: its place, and a correction.
package struct ScenarioError: Error, Hashable, Sendable, CustomStringConvertible {
    package let place: ScenarioPlace
    /// The error and its correction.
    package let reason: String

    package init(_ reason: String, at place: ScenarioPlace) {
        self.place = place
        self.reason = reason
    }

    /// `consensus.yaml:7:5: no key 'cleints' here; did you mean 'clients'? ...`
    package var description: String { Printable.line("\(place): \(reason)") }
}

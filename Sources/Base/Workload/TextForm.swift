/// A setting that is written as text, the same on the command line, in a scenario and in a record.
public protocol TextForm: Codable, CustomStringConvertible {
    /// Reads the text form.
    init(parsing text: String) throws(WorkloadError)
}

extension TextForm {
    /// Reads the text form.
    public init(from decoder: any Decoder) throws {
        let text = try decoder.singleValueContainer().decode(String.self)
        do throws(WorkloadError) {
            try self.init(parsing: text)
        } catch {
            throw DecodingError.dataCorrupted(
                DecodingError.Context(codingPath: decoder.codingPath, debugDescription: "\(error)"))
        }
    }

    /// Writes the text form.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(description)
    }
}

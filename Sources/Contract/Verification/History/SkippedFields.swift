/// The names of unknown fields that a history's reader has met.
struct SkippedFields {
    private static let most = 32

    private var all: [(name: [UInt8], isRemark: Bool)] = []

    mutating func remember(_ name: String) {
        guard all.count < Self.most, field(named: name.utf8) == nil else { return }
        all.append((Array(name.utf8), HistoryFields.isRemark(name)))
    }

    func field(named name: some Collection<UInt8>) -> EventLayout.Field? {
        all.firstIndex { $0.name.count == name.count && $0.name.elementsEqual(name) }
            .map { .skipped(place: UInt8($0), isRemark: all[$0].isRemark) }
    }
}

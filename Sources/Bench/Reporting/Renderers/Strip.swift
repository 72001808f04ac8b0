/// Renders a series as a sparkline.
enum Strip {
    private static let blocks = Array("▁▂▃▄▅▆▇█")

    /// Values from 0 to the largest, in at most `width` characters; neighbours are averaged if there are more.
    static func text(_ values: [Double], width: Int = 60) -> String {
        guard let largest = values.max(), largest > 0, width > 0 else { return "" }
        let places = values.indices.map { (Double($0) + 0.5) / Double(values.count) }
        return text(zip(places, values).map { (x: $0, level: $1 / largest) }, width: min(width, values.count))
    }

    /// Rates from 0 to 1. A burst, as after a fault, is cut off so that it doesn't flatten the rest.
    static func levels(of rates: [Double]) -> [Double] {
        guard let full = fullRate(of: rates) else { return rates }
        return rates.map { min(1, $0 / full) }
    }

    /// The rate that fills a character; nil if all rates are 0.
    static func fullRate(of rates: [Double]) -> Double? {
        let positive = rates.filter { $0 > 0 }.sorted()
        return positive.last.map { min($0, 1.25 * positive[positive.count * 3 / 4]) }
    }

    /// Renders points with coordinates in 0...1 as exactly `width` characters, with spaces for gaps.
    static func text(_ points: [(x: Double, level: Double)], width: Int) -> String {
        var sums = [(total: Double, count: Int)](repeating: (0, 0), count: max(0, width))
        for point in points where width > 0 {
            let column = min(width - 1, max(0, Int(point.x * Double(width))))
            sums[column].total += point.level
            sums[column].count += 1
        }
        return String(
            sums.map { sum in
                guard sum.count > 0 else { return " " }
                let level = sum.total / Double(sum.count) * Double(blocks.count)
                return blocks[min(blocks.count - 1, max(0, Int(level)))]
            })
    }
}

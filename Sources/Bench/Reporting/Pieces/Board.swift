/// The answer to one question: a row for each thing that is compared, with a bar and a few figures, and a sentence.
struct Board: Sendable {
    struct Row: Sendable {
        /// The words that tell the row from the others.
        var label: String
        /// The length of its bar, from 0 to 1; nil for no bar.
        var share: Double?
        /// The throughput over time, from 0 to 1. It takes the bar's place.
        var series: [Double] = []
        var cells: [String]
        /// A word or a sign for a doubt.
        var mark = ""
        var tone = Tone.plain
        var isWinner = false
    }

    var title: String
    /// The settings that the rows share. A narrow terminal leaves out the last ones first.
    var settings: [String]
    /// The titles of the figures. The first one answers the question, and is never left out.
    var columns: [String]
    var rows: [Row]
    var conclusion: String
    /// Further facts, below the conclusion.
    var remarks: [String] = []
    /// The number of figures that a narrow terminal keeps. Those that don't fit go on below.
    var essentialColumns = 1
    /// The words before the titles of the columns, if those are values of a setting.
    var corner = ""
    var seriesTitle = "served over time"
    /// The most characters of a bar.
    var widestBar = 20
    var distributions: Distributions?

    var hasSeries: Bool { rows.contains { !$0.series.isEmpty } }
}

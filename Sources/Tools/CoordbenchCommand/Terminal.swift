import ArgumentParser
import Glibc
import Harness
import Measurement
import Records
import Reporting
import Synchronization
import UserText

/// Where text goes: results to standard output, everything else to standard error.
enum Terminal {
    /// One of the two streams that text goes to.
    enum Stream: Int32 {
        case output = 1
        case errors = 2

        /// `mpirun` gives its ranks a terminal, wherever its own output goes.
        var isTerminal: Bool { isatty(rawValue) == 1 && Launch.job == nil }
    }

    /// Writes a result to standard output and makes sure that it got there.
    ///
    /// - Parameter isStyled: whether the text was rendered in ``style``, so that its only control characters are colours.
    static func write(_ text: String, isStyled: Bool = false) throws(OutputError) {
        // Not hasSuffix: a line of CSV ends in CR LF, which is one character.
        try write(piece: text.utf8.last == UInt8(ascii: "\n") ? text : text + "\n", isStyled: isStyled)
    }

    /// Writes results in a format, piece by piece.
    static func write(_ results: LoadedResults, format: ReportFormat) throws {
        var failure: OutputError?
        try Report.render(results, format: format) { piece in
            do throws(OutputError) {
                if failure == nil { try write(piece: piece, isStyled: false) }
            } catch {
                failure = error
            }
        }
        if let failure { throw failure }
    }

    /// Writes the summary of the run in a folder, and its tables or the command that prints them.
    static func write(
        summaryOf results: LoadedResults, in folder: String, withDetails: Bool, after early: EarlyAnswers? = nil
    ) throws(OutputError) {
        let hint = ShellText.text(of: ["coordbench", "report", shortName(of: folder), "--details"])
        let details = withDetails ? "\n" + Report.summary(of: results, in: style) : ""
        try write(
            Report.glance(at: results, in: style, hint: withDetails ? nil : hint, after: early) + details,
            isStyled: true)
    }

    private static func write(piece: String, isStyled: Bool) throws(OutputError) {
        var text = readable(isStyled && isColoured ? piece : Printable.lines(piece), on: .output)
        let whole = text.withUTF8 { bytes -> Bool in
            var rest = bytes[...]
            while !rest.isEmpty {
                let count = Glibc.write(
                    STDOUT_FILENO, UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: rest)).baseAddress, rest.count)
                if count < 0, errno == EINTR { continue }
                // It is not an error if a reader such as `head` closes the pipe early.
                if count < 0, errno == EPIPE { return true }
                guard count > 0 else { return false }
                rest = rest.dropFirst(count)
            }
            return true
        }
        guard whole else { throw OutputError(reason: String(cString: strerror(errno))) }
    }

    /// `results/latest` if that link leads to the folder.
    private static func shortName(of folder: String) -> String {
        var (own, linked) = (stat(), stat())
        let latest = "results/latest"
        let isSame =
            stat(folder, &own) == 0 && stat(latest, &linked) == 0
            && (own.st_dev, own.st_ino) == (linked.st_dev, linked.st_ino)
        return isSame ? latest : folder
    }

    /// The display state of standard error.
    private struct Errors {
        /// The current status line, if any.
        var status: String?
        /// Whether messages are written as JSON lines.
        var hasEvents = false
        var warnings: Set<String> = []
        /// The time of the last message, or of the first look at it.
        var lastNote = MonotonicClock.now()
    }
    private static let errors = Mutex(Errors())

    /// The escape sequence that clears the status line.
    private static let clearLine = "\r\u{1B}[K"

    /// Whether messages are written as JSON lines.
    static var writesEvents: Bool {
        get { errors.withLock { $0.hasEvents } }
        set { errors.withLock { $0.hasEvents = newValue } }
    }

    /// Writes a line to standard error, ignoring write errors.
    static func note(_ text: String) {
        let text = Printable.lines(text)
        guard !writesEvents else {
            var event = LiveEvent("note")
            event.text = text
            return event.write()
        }
        errors.withLock { errors in
            let status = errors.status
            errors.lastNote = MonotonicClock.now()
            draw((status == nil ? "" : clearLine) + text + "\n" + (status ?? ""))
        }
    }

    /// The time since the last message on standard error.
    static var silenceNanoseconds: UInt64 { errors.withLock { MonotonicClock.now() - $0.lastNote } }

    /// Writes running text to standard error, wrapped between words on a terminal.
    static func remark(_ text: String) {
        let style = TextStyle(width: width(of: .errors), isWrapped: Stream.errors.isTerminal && !writesEvents)
        note(style.isWrapped ? style.paragraph(text).joined(separator: "\n") : text)
    }

    /// Writes each warning that hasn't been written yet.
    static func warn(_ warnings: [String], subject: (_ warning: String) -> String? = { _ in nil }) {
        for warning in warnings where errors.withLock({ $0.warnings.insert(warning).inserted }) {
            remark("warning: " + Printable.line(warning + (subject(warning).map { " (\($0))" } ?? "")))
        }
    }

    /// Replaces the status line on standard error, or removes it if `line` is nil. Messages appear above it.
    static func status(_ line: String?) {
        let line = line.map(Printable.line)
        errors.withLock { errors in
            guard line != nil || errors.status != nil else { return }
            errors.status = line
            draw(clearLine + (line ?? ""))
        }
    }

    /// Prints the problems found in results.
    ///
    /// - Throws: `EndedWith` if `isDamage` is true.
    static func report(_ problems: [RecordError], isDamage: Bool) throws(EndedWith) {
        for problem in problems { note("\(isDamage ? "Error: " : "")\(problem)") }
        if isDamage { throw EndedWith(status: .unreadable) }
    }

    /// Releases a run's folder and prints any notes about it.
    static func leave(_ place: RunPlace) {
        place.leave()
        place.notes.forEach(note)
    }

    /// Writes to standard error without adding a newline.
    static func draw(_ text: String) {
        var text = readable(text, on: .errors)
        text.withUTF8 { bytes in _ = Glibc.write(STDERR_FILENO, bytes.baseAddress, bytes.count) }
    }

    /// Substitutes ASCII of the same width if the stream is a terminal whose locale isn't UTF-8.
    private static func readable(_ text: String, on stream: Stream) -> String {
        guard !isUnicode, stream.isTerminal else { return text }
        return String(text.map { $0.isASCII ? $0 : ascii[$0] ?? "?" })
    }

    private static let ascii: [Character: Character] = [
        "×": "x", "µ": "u", "≥": ">", "≤": "<", "–": "-", "−": "-", "…": "~", "±": "~", "█": "#", "░": ".", "’": "'",
        "·": ".", "→": ">",
    ]

    /// Whether the terminal can show non-ASCII characters, which is assumed if no locale is set.
    private static let isUnicode: Bool = {
        let names = ["LC_ALL", "LC_CTYPE", "LANG"].compactMap { (name: String) in
            getenv(name).map { String(cString: $0) }
        }
        guard let locale = names.first(where: { !$0.isEmpty })?.lowercased() else { return true }
        return locale.contains("utf-8") || locale.contains("utf8")
    }()

    /// Whether standard error is a terminal, so that progress makes sense.
    static var showsProgress: Bool { isatty(STDERR_FILENO) == 1 }

    /// Whether the session is interactive.
    static var canAsk: Bool { isatty(STDIN_FILENO) == 1 && showsProgress }

    /// Asks a yes/no question that defaults to yes.
    static func agrees(_ question: String) -> Bool {
        draw("\(question) [Y/n] ")
        // End of input counts as no.
        guard let answer = readLine() else { return false }
        return ["", "y", "yes"].contains(answer.lowercased().filter { $0 != " " })
    }

    /// Whether standard output may be coloured: a terminal, and the user hasn't said no (no-color.org).
    static var isColoured: Bool {
        guard Stream.output.isTerminal, getenv("NO_COLOR").map({ $0.pointee == 0 }) ?? true else { return false }
        return getenv("TERM").map { String(cString: $0) } != "dumb"
    }

    /// The terminal's width in columns, or a default.
    static var width: Int { width(of: .output) }

    /// The width of the stream's terminal, falling back to the other stream's and then to a default.
    static func width(of stream: Stream) -> Int {
        var size = winsize()
        for descriptor in [stream.rawValue, Stream.output.rawValue, Stream.errors.rawValue]
        where ioctl(descriptor, UInt(TIOCGWINSZ), &size) == 0 && size.ws_col >= 20 {
            return Int(size.ws_col)
        }
        return 120
    }

    /// The capabilities of standard output. UTF-8 is assumed if no locale is set, as in many containers.
    static var style: TextStyle {
        TextStyle(width: width, isColoured: isColoured, isUnicode: isUnicode, isWrapped: Stream.output.isTerminal)
    }

    /// Whether quick mode is on (`COORDBENCH_QUICK=1`).
    static var wantsQuickLook: Bool {
        getenv("COORDBENCH_QUICK").map { String(cString: $0) } == "1"
    }

    /// The command line to store in records.
    ///
    /// - Parameter addresses: for each value of `--connect`, its form without passwords. Any other value is masked.
    static func commandLine(addresses: [String: String] = [:]) -> [String] {
        let words = ["coordbench"] + CommandLine.arguments.dropFirst()
        return zip([""] + words, words).map { former, word in
            let flag = word.hasPrefix("--connect=") ? "--connect=" : ""
            guard former == "--connect" || !flag.isEmpty else { return word }
            return flag + (addresses[String(word.dropFirst(flag.count))] ?? Credentials.mask)
        }
    }

    /// The path of this program.
    static var executable: String {
        var buffer = [UInt8](repeating: 0, count: Int(PATH_MAX))
        let count = buffer.withUnsafeMutableBytes { bytes in
            readlink("/proc/self/exe", bytes.baseAddress!.assumingMemoryBound(to: CChar.self), bytes.count)
        }
        guard count > 0 else { return CommandLine.arguments[0] }
        return String(decoding: buffer.prefix(count), as: UTF8.self)
    }
}

/// Standard output can't be written to.
struct OutputError: Error, CustomStringConvertible {
    let reason: String
    var description: String { "can't write the result to standard output: \(reason)" }
}

/// Guards against measuring with an unoptimised build.
enum DebugBuild {
    /// Throws in a debug build, unless that is allowed or quick mode is on.
    static func refuse(unless isAllowed: Bool) throws {
        #if DEBUG
            guard isAllowed || Terminal.wantsQuickLook else {
                throw ValidationError(
                    "This is a debug build, whose figures mean nothing. Build with 'swift build -c release', or pass "
                        + "--allow-debug to run anyway."
                )
            }
        #endif
    }
}

import CPaperLocks
import Foundation
import ThreadLocks

/// Compares the locks of this project with plain C versions of the same algorithms, in turns: `locks-against-c [TURNS] [LOCK...]`.
@main
enum LocksAgainstC {
    /// The locks that this project implements itself.
    static let usual = [
        "tas", "ttas", "ticket", "array", "mcs", "clh", "futex", "spin-then-park", "malthusian", "phase-fair",
        "seqlock",
        "optimistic",
    ]

    static func main() throws {
        let arguments = CommandLine.arguments.dropFirst()
        let turns = arguments.first.flatMap { Int($0) } ?? 51
        let names = arguments.filter { Int($0) == nil }
        print("lock             threads  Swift M/s      C M/s  Swift/C   quartiles of the ratio")
        for name in names.isEmpty ? usual : names {
            let lock = try ThreadLockCatalogue.entry(named: name)
            for (threads, section, think) in [(1, 0, 0), (1, 40, 80), (2, 40, 80), (8, 40, 80)]
                as [(Int, UInt64, UInt64)]
            {
                try compare(lock, turns: max(1, turns), threads: threads, section: section, think: think)
            }
        }
    }

    /// Alternates between the two, running each first equally often, and prints medians.
    private static func compare(
        _ lock: ThreadLockEntry, turns: Int, threads: Int, section: UInt64, think: UInt64
    ) throws {
        let name = lock.descriptor.name
        let nanoseconds: UInt64 = 5_000_000
        var swift: [Double] = []
        var c: [Double] = []
        for turn in 0..<turns {
            for isSwift in turn % 2 == 0 ? [true, false] : [false, true] {
                if isSwift {
                    swift.append(try lock.barePace(threads, nanoseconds, section, think) ?? 0)
                } else {
                    c.append(paper_locks_pace(name, Int32(threads), nanoseconds, section, think))
                }
            }
        }
        precondition((swift + c).allSatisfy { $0 > 0 }, "\(name) did not exclude, or has no version in C")
        let ratios = zip(swift, c).map { $0 / $1 }.sorted()
        let load = "\(threads)" + (section == 0 ? " bare" : "")
        print(
            name.padding(toLength: 16, withPad: " ", startingAt: 0)
                + load.padding(toLength: 8, withPad: " ", startingAt: 0)
                + String(
                    format: "%10.2f %10.2f %8.2f   %.2f to %.2f", median(swift) / 1e6, median(c) / 1e6, median(ratios),
                    ratios[ratios.count / 4], ratios[ratios.count * 3 / 4]))
    }

    private static func median(_ values: [Double]) -> Double { values.sorted()[values.count / 2] }
}

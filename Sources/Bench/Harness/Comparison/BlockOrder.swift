import Workload

/// The order in which the members of a block take their turns.
///
/// The orders are rows of Latin squares, drawn by a seed. For `n` members, every `n` consecutive blocks are the
/// rotations of one random order, in random order, so that each member has been in every position once. The next `n`
/// blocks are the rotations of that order reversed. After `2n` blocks each member has also followed every other equally
/// often (Williams 1949; exact for three members). So drift of the machine, and the after-effects of a trial, affect
/// all members equally.
package struct BlockOrder: Sendable {
    private let count: Int
    private let generator: SeededGenerator

    package init(of count: Int, seed: UInt64) {
        precondition(count > 0, "an order needs at least one member")
        self.count = count
        generator = SeededGenerator(seed: seed)
    }

    /// The members' indices in the order of their turns, in this block, from 0.
    package func order(ofBlock block: Int) -> [Int] {
        precondition(block >= 0, "blocks count from 0")
        let square = block / count
        var draw = generator.split(UInt64(square / 2))
        var base = Array(0..<count)
        draw.shuffle(&base)
        if !square.isMultiple(of: 2) { base.reverse() }
        var rotations = Array(0..<count)
        var rows = generator.split(0x5157_4152_4500_0000 | UInt64(square))
        rows.shuffle(&rotations)
        let turn = rotations[block % count]
        return base.indices.map { base[($0 + turn) % count] }
    }
}

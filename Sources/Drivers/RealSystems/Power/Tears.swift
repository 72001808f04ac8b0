/// Counts the images that `torn` has struck. Most tears do no harm, so a pass needs many.
struct Tears: Sendable {
    private static let needed = 32
    /// A store whose writes fit into a sector has nothing to tear.
    private static let mostWhole = 12

    private var torn = 0
    /// Those since the latest tear.
    private var whole = 0

    var isDue: Bool { torn + whole > 0 && torn < Self.needed && whole < Self.mostWhole }

    mutating func note(isTorn: Bool) {
        if isTorn { torn += 1 }
        whole = isTorn ? 0 : whole + 1
    }
}

/// Connections that carry one request at a time, each lent to one operation. They are made when first needed.
final class Pool<Item> {
    private let make: () -> Item
    private var unmade: Int
    private var idle: [Item] = []
    private var waiting: ArraySlice<(work: Pending, body: (Item) -> Void)> = []

    init(limit: Int, make: @escaping () -> Item) {
        unmade = limit
        self.make = make
    }

    /// Lends an item until the work ends or begins again.
    func lend(to work: Pending, _ body: @escaping (Item) -> Void) {
        take(for: work) { item in
            work.giveBack = { self.give(item) }
            body(item)
        }
    }

    /// Calls `body` with a free item, unless the work ends first. The item must be given back.
    func take(for work: Pending, _ body: @escaping (Item) -> Void) {
        if let item = idle.popLast() { return body(item) }
        guard unmade > 0 else { return waiting.append((work, body)) }
        unmade -= 1
        body(make())
    }

    func give(_ item: Item) {
        while let (work, body) = waiting.popFirst() {
            if !work.isOver { return body(item) }
        }
        idle.append(item)
    }
}

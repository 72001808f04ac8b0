/// The load's part in a `power-off`.
package struct PowerStakes {
    /// Puts the promise at stake. It is called several times while nothing becomes durable.
    package let place: () -> Void
    /// For each kind of write, when the latest that has ended was sent; 0 if none has.
    ///
    /// Empty unless all members lose power. The load then waits, and these writes go out one at a time.
    package let latestOfKinds: () -> [UInt64]

    package init(place: @escaping () -> Void, latestOfKinds: @escaping () -> [UInt64]) {
        self.place = place
        self.latestOfKinds = latestOfKinds
    }
}

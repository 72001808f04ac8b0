import Variants

extension SystemNotes {
    static let casStack = SystemNotes(
        behaviour: [
            """
            `--clients` is the number of threads. Each pops up to three values, works for `--think`, and pushes them \
            back.
            """
        ],
        verdict: [
            """
            The verdict is `violated` if a value was popped twice or lost. `guard=none` shows that with a few threads.
            """
        ],
        leavesOut: [
            "Freeing of nodes. They are reused, so a corrupted stack has wrong contents and doesn't crash."
        ])
}

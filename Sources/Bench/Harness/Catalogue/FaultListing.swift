import LoopbackRuntime
import ProtocolKit
import Records

/// All faults that runs and simulations can inject, as `coordbench list faults` shows them.
package struct FaultListing: Codable, Sendable {
    package struct Entry: Codable, Sendable {
        /// An example, as flags and scenarios take it.
        package var fault: String
        package var meaning: String
        /// Whether real runs support the fault. Simulations support all faults.
        package var isForRuns: Bool
    }

    package let faults: [Entry]

    package init() {
        faults = Fault.forms.compactMap { form in
            (try? Fault(parsing: form)).map {
                Entry(
                    fault: form, meaning: $0.meaning,
                    isForRuns: $0.isForRealNodes || $0.isEmulated || $0.powerLoss != nil)
            }
        }
    }

    /// The faults as tables, those of real runs first.
    package var text: String {
        func table(_ entries: [Entry]) -> String {
            TextTable(header: ["  fault", "what happens"], rows: entries.map { ["  \($0.fault)", $0.meaning] }).text
        }
        return """
            Give a time and a fault, as in --fault '2s kill leader'.

            Whom it strikes:
              0, n0, c1            a node, or a client
              leader, follower     a node with that role; after restart and resume, the one that had it
              coordinator          the same, as are participant and acceptor
              former-leader        the node that led when a fault last struck the leader
              0,1  all  followers  several nodes, for kill, pause, power-off, wipe and their endings
              rest                 all others, in a partition or one-way
              holder               the next client that renews or releases a lock, for pause;
                                   a system file also takes kill
              A, B                 any nodes; 'where A leads' gives A to the leader

            When it strikes:
              1s kill 0 for 2s        after 1s, and ends 2s later; cuts and delays that overlap
                                      must end together
              every 5s kill 0 for 1s  again and again
              +1s heal                1s after the fault before it
              served+50ms kill 0      50ms after a write is answered; 'elected' waits for a new
                                      leader, and 'up' until restarted nodes take connections

            The last two forms and holder are for runs only. So is '10s run: COMMAND',
            whose command finds the leader's address in $COORDBENCH_LEADER.

            Real systems and system files take kill, power-off, wipe, pause, partition,
            one-way, delay and slow disk. coordbench's own algorithms take these:

            \(table(faults.filter(\.isForRuns)))
            They take these in the simulator, as in 'run --runtime simulator --fault "1s loss 0.1"':

            \(table(faults.filter { !$0.isForRuns }))
            Those that can replace a node also take wipe on sockets, with --durability synced.

            """
    }
}

extension Fault {
    fileprivate var meaning: String {
        switch self {
        case .kill: "the node is killed; in the simulator it loses unsynced data"
        case .killAt where powerLoss == .clean: "the node dies, and loses what it hadn't synced"
        case .killAt where powerLoss == .torn: "the same, but a part of that reaches the disk"
        case .killAt: "the node is killed when it reaches that point of its algorithm"
        case .restart: "the node restarts from its disk; without a number, the one killed last"
        case .pause: "the node is paused; its connections stay open"
        case .resume: "the node resumes"
        case .partition: "these nodes and clients are cut off from all others"
        case .oneWay: "messages get lost in one direction"
        case .heal: "all partitions, delays and clogs end"
        case .delay: "messages take longer"
        case .clog: "nothing arrives for that time, and then all at once"
        case .loss: "each message is lost with this probability"
        case .duplicate: "each message arrives twice with this probability"
        case .reorder: "each message is reordered with this probability"
        case .slowDisk: "syncs are slower by this factor"
        case .syncError: "the next sync fails, and the node stops"
        case .diskFull: "the disk has no room, and the node stops at the next write"
        case .diskFree: "the disk has room again"
        case .lostSuffix: "the node stops during a sync, and loses all of it"
        case .tornWrite: "the node stops during a sync, and a part of it is on the disk"
        case .bitFlip: "a bit on the disk flips"
        case .misdirectedWrite: "the last record is written to the wrong place"
        case .wipe: "the node stops, and its disk is empty"
        case .clockSkew: "the wall clock is ahead or behind by this"
        case .clockJump: "the wall clock jumps by this"
        case .disconnect: "the client's connection to the node ends"
        case .order(.join): "the node becomes a member (balancers, sharded-store, hash tables)"
        case .order(.leave): "the node ceases to be a member (the same systems)"
        case .order(.slow): "a balancer's server is slower by this factor; x1 makes it healthy"
        case .order(.failFast): "a balancer's server fails every request at once"
        case .client(_, let fault):
            switch fault {
            case .kill: "the client is killed"
            case .restart: "a new client takes its place, and remembers nothing"
            case .pause: "the client is paused; its connections stay open"
            case .resume: "the client resumes"
            case .clockSkew: "the client's wall clock is ahead or behind by this"
            case .clockJump: "the client's wall clock jumps by this"
            }
        }
    }
}

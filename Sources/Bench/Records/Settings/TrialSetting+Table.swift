import ProtocolKit

extension TrialSetting {
    var entry: SettingFacts {
        switch self {
        case .systems:
            SettingFacts(
                help: "Systems, as 'coordbench list' names them.", example: "raft, raft[batch=64], unreplicated",
                keepsCommas: true)
        case .nodes, .isolation, .durability, .connect, .keyPrefix: place
        case .population, .clients, .inFlight, .threads, .think, .rate, .arrival, .shape: arrivals
        case .mix, .keys, .keyCount, .valueSize, .transaction, .hold, .lease: operations
        case .timeout, .warmUp, .duration, .requests, .faults: course
        case .runtime, .rtt, .jitter, .bandwidth, .regionMatrix, .syncLatency, .diskBandwidth, .capacity, .retry:
            emulation
        case .findMax, .findMaxTolerance, .judge, .seed, .repetitions, .group: purpose
        }
    }

    private var place: SettingFacts {
        switch self {
        case .nodes:
            SettingFacts(
                help: "Nodes of a cluster, or nodes to place keys on.", usual: "depends on the system",
                example: "1, 3, 5", values: { ["\($0.nodes)"] },
                cell: { trial in
                    let isOne = trial.nodes == 1 && trial.subject.startsNodes
                    return trial.subject.takes(.nodes) ? ["\(trial.nodes) \(isOne ? "node" : "nodes")"] : []
                },
                column: .number(
                    "nodes", .number, .neither, .setting, "Nodes of the cluster, or nodes that keys are placed on."
                ) { $0.plan.subject.hasThreads ? nil : Double($0.plan.nodes) })
        case .isolation:
            SettingFacts(
                help: "Where nodes run: processes (one each) or shared (one process).", usual: "processes",
                example: "processes, shared", values: { [$0.isolation.rawValue] },
                column: .text(
                    "isolation", .setting, "`processes` (one per node) or `shared` (all in the generator's process)."
                ) {
                    $0.plan.subject.startsNodes ? $0.plan.isolation.rawValue : nil
                })
        case .durability:
            SettingFacts(
                help: "How durable the logs are: memory, buffered or synced.", usual: "memory",
                example: "memory, buffered, synced",
                values: { $0.subject.startsNodes ? [$0.durability.rawValue] : [] },
                cell: { trial in
                    guard trial.subject.startsNodes else { return [] }
                    return [trial.durability.rawValue]
                        + (trial.isolation == .processes ? [] : [trial.isolation.rawValue])
                },
                column: .text(
                    "durability", .setting, "`memory`, `buffered` (written, not synced) or `synced` (fdatasync)."
                ) {
                    $0.plan.subject.startsNodes || $0.record.isDurabilityReported ? $0.plan.durability.rawValue : nil
                })
        case .connect:
            SettingFacts(
                help:
                    "Measure running servers: etcd://a:2379,b:2379, zookeeper://, consul://, postgresql://, redis:// or "
                    + "rediss://. For the Redis protocol also host:port or unix:///path. Put a password in the address, "
                    + "or where the system's own client reads it, such as REDISCLI_AUTH.",
                example: "127.0.0.1:6379, redis://127.0.0.1:6379/2", number: .several, keepsCommas: true,
                values: { $0.connect.isEmpty ? [] : [$0.connect.joined(separator: ",")] },
                cell: { $0.subject.sharesServers ? ["at \($0.connect.joined(separator: " "))"] : [] })
        case .keyPrefix:
            SettingFacts(
                help:
                    "With --connect: the prefix of all keys that the load writes. Random characters follow. The "
                    + "load touches no other keys, and removes its own at the end.", usual: "coordbench:",
                example: "bench:", number: .one,
                values: { $0.workload.keyPrefix.map { [$0] } ?? [] })
        default: isMissing()
        }
    }

    private var arrivals: SettingFacts {
        switch self {
        case .population:
            SettingFacts(
                help:
                    "A group of clients with its own workload, such as '12 mix get think 1ms'. Repeatable.",
                example: "12 mix get, 4 mix put think 5ms", number: .several, keepsCommas: true, isLoad: true,
                values: { $0.population?.map { "\($0)" } ?? [] })
        case .clients:
            SettingFacts(
                help: "Client connections, or threads that compete.", usual: "16, or 4 for threads",
                example: "1, 16, 64",
                isLoad: true,
                values: { $0.population == nil ? ["\($0.clients)"] : [] },
                cell: { trial in
                    if trial.subject.hasThreads { return [trial.threadText] }
                    return trial.subject.hasUsers ? [trial.loadText] : []
                },
                column: .number("clients", .number, .neither, .setting, "Client connections, or threads.") {
                    !$0.plan.subject.hasUsers ? nil : Double($0.plan.clients)
                })
        case .inFlight:
            SettingFacts(
                help: "Operations in flight per client.", usual: "1", example: "1, 16", isLoad: true,
                values: { ["\($0.inFlight)"] },
                column: .number(
                    "in_flight", .number, .neither, .setting, "Maximum operations in flight per client."
                ) { !$0.plan.subject.hasUsers ? nil : Double($0.plan.inFlight) })
        case .threads:
            SettingFacts(
                help:
                    "Threads that make the load, on each rank; fewer if not every one would have a client.",
                usual: "1", example: "1, 4", isLoad: true, values: { $0.threads.map { ["\($0)"] } ?? [] },
                cell: { $0.generatorText.map { [$0] } ?? [] })
        case .think:
            SettingFacts(
                help: "Pause between a user's operations in a closed loop: 1ms, exponential:1ms, uniform:1ms..3ms.",
                usual: "0s, or 200ns for threads", example: "0s, 1ms, exponential:1ms, uniform:1ms..3ms", isLoad: true,
                values: { trial in
                    guard case .closed(let mean) = trial.arrival else { return [] }
                    if let law = trial.thinkLaw { return ["\(law)"] }
                    return mean > 0 ? [DurationText.write(mean)] : []
                },
                cell: { trial in
                    guard trial.subject.hasThreads, case .closed(let mean) = trial.arrival, mean > 0 else { return [] }
                    return ["think \(Quantity.describe(nanoseconds: mean))"]
                })
        case .rate:
            SettingFacts(
                help: "Run an open loop at this rate, such as 5000 or 20k/s. The default is a closed loop.",
                example: "5000, 20k/s", isLoad: true,
                values: { trial in
                    switch trial.arrival {
                    case .closed: []
                    case .constant(let rate), .poisson(let rate), .burst(_, let rate): [MetricText.number(rate)]
                    case .trace(let trace): trace.isScaled ? [MetricText.number(trace.perSecond)] : []
                    }
                },
                column: .number(
                    "offered_per_s", .perSecond, .neither, .setting, "The open loop's rate, all kinds together."
                ) {
                    $0.plan.offeredPerSecond
                })
        case .arrival:
            SettingFacts(
                help:
                    "How operations arrive: closed, constant, poisson, burst:100 (100 at once) or trace:FILE "
                    + "(recorded).",
                usual: "constant with --rate, closed without",
                example: "closed, constant, poisson, burst:100, trace:arrivals.txt", isLoad: true,
                values: { trial in
                    switch trial.arrival {
                    case .closed: []
                    case .trace(let trace): ["trace:\(trace.path)"]
                    default: [trial.arrivalName]
                    }
                },
                column: .text(
                    "arrival", .setting,
                    "`closed` loop, or open loop: `constant`, `poisson`, `burst:N` (N at once) or a recorded `trace`."
                ) { !$0.plan.subject.hasUsers ? nil : $0.plan.arrivalName })
        case .shape:
            SettingFacts(
                help:
                    "How an open loop's rate varies: steady, ramp:0.1..1, steps:0.25,0.5,1, spike:5@0.5+0.1, "
                    + "sine:0.5x3.",
                usual: "steady", example: "steady, ramp:0.1..1, steps:0.25,0.5,1, spike:5@0.5+0.1, sine:0.5x3",
                keepsCommas: true, isLoad: true,
                values: { $0.shape == .steady ? [] : ["\($0.shape)"] },
                cell: { trial in
                    guard trial.subject.hasConnections else { return [] }
                    var words = trial.shape == .steady ? [] : ["\(trial.shape)"]
                    if case .burst(let size, _) = trial.arrival { words.append("bursts of \(size)") }
                    if case .trace(let trace) = trial.arrival {
                        words.append("trace \(String(trace.fingerprint, radix: 16))")
                    }
                    return words
                })
        default: isMissing()
        }
    }

    private var operations: SettingFacts {
        switch self {
        case .mix:
            SettingFacts(
                help: "The operation mix, such as get=50,put=50.", usual: "depends on the system",
                example: "put, get=50,put=50", keepsCommas: true, isLoad: true,
                values: { $0.population == nil ? ["\($0.workload.mix)"] : [] },
                cell: { ["\($0.workload.mix)".replacing(",", with: " ")] },
                column: .text("mix", .setting, "Shares of the kinds of operation.") { row in
                    row.plan.workload.mix.shares.map { "\($0.kind)=\($0.weight)" }.joined(separator: " ")
                })
        case .keys:
            SettingFacts(
                help:
                    "The key distribution: uniform, zipfian:0.99, hotspot:0.2,0.8, latest, sequential, single, "
                    + "conflict:10.",
                usual: "uniform", example: "uniform, zipfian:0.99, hotspot:0.2,0.8", keepsCommas: true, isLoad: true,
                values: { $0.hasOneLock ? [] : ["\($0.workload.keys)"] },
                cell: { trial in
                    trial.workload.keys == .uniform
                        ? [] : ["\(trial.workload.keys) keys".replacing(",", with: " ")]
                },
                column: .text("keys", .setting, "How keys (locks, accounts) are chosen.") {
                    $0.plan.workload.keys.description
                })
        case .keyCount:
            SettingFacts(
                help: "How many keys, locks or accounts, such as 10k.",
                usual: "1000, 8 for locks with uniform keys, 64 for transactions, or 100k for placement",
                example: "1000, 10k, 1M",
                isLoad: true, values: { $0.hasOneLock ? [] : ["\($0.workload.keyCount)"] },
                cell: { trial in
                    let usual = !trial.subject.hasUsers ? TrialDefaults.placedKeys : TrialDefaults.keyCount
                    return trial.workload.keyCount == usual ? [] : ["\(trial.workload.keyCount) keys"]
                },
                column: .number("key_count", .number, .neither, .setting, "How many keys there are.") {
                    Double($0.plan.workload.keyCount)
                })
        case .valueSize:
            SettingFacts(
                help: "The size of written values in bytes: 256, 4KiB or 64..1024.", usual: "256",
                example: "256, 4KiB, 64..1024",
                isLoad: true,
                values: { ["\($0.workload.valueSize)"] },
                cell: { trial in
                    let usual = trial.subject.hasThreads ? TrialDefaults.threadValueBytes : TrialDefaults.valueBytes
                    return trial.workload.valueSize == .fixed(usual) ? [] : ["\(trial.workload.valueSize) bytes"]
                },
                column: .text("value_bytes", .setting, "Sizes of written values, bytes.") {
                    $0.plan.workload.valueSize.description
                })
        case .transaction:
            SettingFacts(
                help:
                    "The steps of list-append and ycsb transactions, the share of steps that read, and the share of "
                    + "transactions that cross shards, such as steps=8,reads=90%,cross=10%.",
                usual: "steps=1..4,reads=50%", example: "steps=8,reads=90%,cross=10%", keepsCommas: true, isLoad: true,
                values: { $0.workload.transaction.map { ["\($0)"] } ?? [] },
                cell: { $0.workload.transaction.map { ["\($0)".replacing(",", with: " ")] } ?? [] })
        case .hold:
            SettingFacts(
                help: "How long a lock is held, such as 500us.", usual: "100us, or 100ns for threads",
                example: "500us, 10ms, 10s",
                isLoad: true,
                values: { [DurationText.write($0.workload.holdNanoseconds)] },
                cell: { trial in
                    SettingFacts.cell(
                        "hold", trial.workload.holdNanoseconds,
                        unless: trial.subject.hasThreads ? TrialDefaults.threadHoldNanoseconds : 0)
                })
        case .lease:
            SettingFacts(
                help: "How long a lock's lease lasts.", usual: "10s", example: "500us, 10ms, 10s", isLoad: true,
                values: { SettingFacts.words($0.workload.leaseNanoseconds, unless: $0.usualLeaseNanoseconds) },
                cell: {
                    SettingFacts.cell(
                        "lease", $0.workload.leaseNanoseconds, unless: $0.usualLeaseNanoseconds)
                })
        default: isMissing()
        }
    }

    /// The settings for timing and faults.
    private var course: SettingFacts {
        switch self {
        case .timeout:
            SettingFacts(
                help: "The timeout of an operation.", usual: "5s", example: "500ms, 10s, 2m",
                values: { SettingFacts.words($0.timeoutNanoseconds, unless: $0.usualTimeoutNanoseconds) })
        case .warmUp:
            SettingFacts(
                help: "Time before the window, excluded from all figures.",
                usual: "1s, 200ms in a comparison, or 300ms in a search",
                example: "500ms, 10s, 2m", isLoad: true,
                values: { [DurationText.write($0.warmUpNanoseconds)] })
        case .duration:
            SettingFacts(
                help: "The length of the measured window.", usual: "5s, 700ms in a comparison, or 1s in a search",
                example: "500ms, 10s, 2m",
                isLoad: true,
                values: { [DurationText.write($0.windowNanoseconds)] },
                // Keep all times together, window first, because baselines use this text as a key.
                cell: { trial in
                    [Quantity.describe(nanoseconds: trial.windowNanoseconds)]
                        + SettingFacts.cell(
                            "warm-up", trial.warmUpNanoseconds, unless: TrialDefaults.warmUpNanoseconds)
                        + SettingFacts.cell(
                            "timeout", trial.timeoutNanoseconds, unless: trial.usualTimeoutNanoseconds)
                })
        case .requests:
            SettingFacts(
                help: "End once this many operations have been measured, not counting the warm-up.",
                example: "10000, 1M", number: .one,
                isLoad: true, values: { $0.requests.map { ["\($0)"] } ?? [] },
                cell: { $0.requests.map { ["\($0) requests"] } ?? [] })
        case .faults:
            SettingFacts(
                help:
                    "A fault and when to inject it, such as '2s partition leader,c0|rest' or 'every 5s kill leader'. Repeatable. "
                    + "See 'coordbench list faults'.",
                example: "1s partition leader,c0|rest", number: .several,
                keepsCommas: true, values: { $0.faults.asGiven.map { "\($0)" } },
                cell: { $0.faults.asGiven.map { "\($0)".replacing(",", with: " ") } })
        default: isMissing()
        }
    }

    private var purpose: SettingFacts {
        switch self {
        case .findMax:
            SettingFacts(
                help:
                    "Find the highest rate that meets an objective, such as 'p99 < 5ms'. The search starts at "
                    + "--rate, or at 1000/s.",
                example: "p99 < 5ms", number: .several, keepsCommas: true)
        case .findMaxTolerance:
            SettingFacts(
                help: "The precision of --find-max, such as 5%.", usual: "10%", example: "5%, 0.01",
                number: .one)
        case .judge:
            SettingFacts(
                help: "Skip recording and checking the history. The verdict is then unknown.", example: "on, off",
                values: { $0.isJudged ? [] : ["off"] }, cell: { $0.isJudged ? [] : ["not judged"] })
        case .seed:
            SettingFacts(
                help: "The seed of all random choices.", usual: "1", example: "1", isLoad: true,
                values: { ["\($0.seed)"] },
                column: .text("seed", .setting, "The seed of all random choices in the trial.") {
                    "\($0.plan.seed)"
                })
        case .repetitions:
            SettingFacts(
                help: "How often every trial is run; repetitions are interleaved.", usual: "1", example: "1, 10",
                number: .one
            )
        case .group:
            SettingFacts(
                help: "The heading of the rows in reports.", example: "a heading", number: .one, keepsCommas: true)
        default: isMissing()
        }
    }

    /// Traps for a setting that is missing from its group above, on the first use of any setting.
    private func isMissing() -> Never { preconditionFailure("\(self) has no entry in the table of settings") }
}

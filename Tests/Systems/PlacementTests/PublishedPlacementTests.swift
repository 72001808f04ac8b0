import Testing
import Workload

@testable import Placement

@Suite("Placements that other programs publish")
struct PublishedPlacementTests {
    @Test("jump agrees with the values that other implementations publish for keys 0 to 19 in 100 buckets")
    func jump() {
        let golden = [0, 55, 62, 8, 45, 59, 86, 97, 82, 59, 73, 37, 17, 56, 86, 21, 90, 37, 38, 83]
        #expect((0..<20).map { JumpBuckets.bucket(of: UInt64($0), among: 100) } == golden)
    }

    @Test(
        "jump agrees with further published values",
        arguments: [
            (10_863_919_174_838_991, 11, 6), (2_016_238_256_797_177_309, 11, 3), (1_673_758_223_894_951_030, 11, 5),
            (2, 100_001, 80_343), (2201, 100_001, 22_152), (2202, 100_001, 15_018), (42, 57, 43), (0xDEAD_10CC, 1, 0),
            (0xDEAD_10CC, 666, 361), (256, 1024, 520),
        ] as [(UInt64, Int, Int)])
    func jumpFurther(key: UInt64, buckets: Int, expected: Int) {
        #expect(JumpBuckets.bucket(of: key, among: buckets) == expected)
    }

    /// hash4j's test draws a million keys and numbers of buckets and publishes a checksum of the buckets. These are
    /// from a run that gave this checksum, 0x23D7A0D288CD67E7.
    @Test("jumpback agrees with hash4j's test sequence")
    func jumpBack() {
        let begin: [(UInt64, Int, Int)] = [
            (0x4970_F709_50F2_6232, 111, 1), (0x7D6D_E3F7_F5A8_F56D, 63, 27), (0xAEC6_E2DF_0AA0_B7C6, 18, 9),
            (0xA640_7414_F982_AFC4, 16_319, 9_461), (0xDD99_F0AF_53E3_1A6F, 225_454_712, 214_257_092),
            (0xF983_64E3_5900_6C97, 5_678, 1_759), (0x9D76_A1AB_A8A4_0EA2, 32_024_546, 15_170_337),
            (0x919E_9ADC_10C4_2417, 1_038_890_280, 828_691_262), (0x3C61_0407_C75E_C9CE, 1, 0),
        ]
        for (key, buckets, expected) in begin {
            #expect(JumpBackBuckets.bucket(of: key, among: buckets) == expected)
        }
        // Java's SplittableRandom, as far as the test uses it.
        var state: UInt64 = 0x0A55_871A_9D91_03B7
        func next() -> UInt64 {
            state &+= 0x9E37_79B9_7F4A_7C15
            return state
        }
        func nextInt() -> UInt32 {
            var mixed = next()
            mixed = (mixed ^ (mixed >> 33)) &* 0x62A9_D9ED_7997_05F5
            return UInt32(truncatingIfNeeded: ((mixed ^ (mixed >> 28)) &* 0xCB24_D0A5_C88C_35B3) >> 32)
        }
        var checksum: UInt64 = 0xCBF2_9CE4_8422_2325
        for _ in 0..<20_000 {
            let width = nextInt() >> 1
            let buckets = max(1, Int(width &>> nextInt()))
            let bucket = JumpBackBuckets.bucket(of: SplitMix.mix(next()), among: buckets)
            checksum = (checksum ^ UInt64(bucket)) &* 0x0000_0100_0000_01B3
        }
        #expect(checksum == 0x7B47_788A_AD7D_9070)
    }

    private func servers(_ suffix: String = "") -> [PlacementNode] {
        KetamaVectors.weights.enumerated().map { index, weight in
            PlacementNode(
                id: PlacementNodeID(rawValue: UInt32(index + 1)), name: "10.0.1.\(index + 1)\(suffix)", weight: weight)
        }
    }

    @Test("ketama agrees with libmemcached's tests: hash, point and server", arguments: ["", ":11211"])
    func libmemcached(port: String) throws {
        let ketama = try Ketama(nodes: servers(port))
        for vector in KetamaVectors.keys {
            let hash = KeyHash.md5.hash(vector.key)
            #expect(UInt32(truncatingIfNeeded: hash) == vector.hash)
            #expect(ketama.point(forKeyHash: hash) == vector.point)
            #expect(ketama.node(forKeyHash: hash).rawValue == vector.server)
        }
        // This key lies after the last point and wraps around.
        let beyond = KeyHash.md5.hash("VDEAAAAA")
        #expect(UInt32(truncatingIfNeeded: beyond) == 0xFFFC_D1B5)
        #expect(ketama.point(forKeyHash: beyond) == ketama.point(forKeyHash: 0))
    }

    @Test("ketama agrees with libmemcached's tests of its distribution for spymemcached")
    func libmemcachedSpy() throws {
        let ketama = try Ketama(nodes: servers(), configuration: .init(naming: .libmemcachedSpy))
        let found = KetamaVectors.keys.map { "\(ketama.node(forKeyHash: KeyHash.md5.hash($0.key)).rawValue)" }
        #expect(found.joined() == KetamaVectors.spyServers)
    }

    @Test("ketama agrees with spymemcached's tests")
    func spymemcached() throws {
        let plain = servers().map { PlacementNode(id: $0.id, name: $0.name) }
        let ketama = try Ketama(nodes: plain, configuration: .init(naming: .spymemcached))
        let keys = [
            137_470, 137_703, 137_936, 138_169, 138_402, 138_635, 138_868, 139_101, 139_334, 139_567, 139_800, 140_033,
            140_266, 140_499, 140_732, 140_965, 141_198, 141_431, 141_664, 141_897, 142_130, 142_363, 142_596, 142_829,
        ]
        let found = keys.map { "\(ketama.node(forKeyHash: KeyHash.md5.hash("\($0)")).rawValue)" }
        #expect(found.joined() == "231687247618732767555482")
        let local = (0..<5).map { PlacementNode(id: PlacementNodeID(rawValue: $0), name: "127.0.0.1:\(10_000 + $0)") }
        let five = try Ketama(nodes: local, configuration: .init(naming: .spymemcached))
        let places = ["36", "10037", "22051", "49044"].map { five.node(forKeyHash: KeyHash.md5.hash($0)).rawValue }
        #expect(places == [2, 3, 1, 4])
    }

    @Test("maglev agrees with Envoy's tests, without and with weights")
    func maglev() throws {
        func table(_ weights: [Int], slots: Int) throws -> [UInt32] {
            let nodes = weights.enumerated().map { index, weight in
                PlacementNode(
                    id: PlacementNodeID(rawValue: UInt32(index)), name: "127.0.0.1:\(90 + index)", weight: weight)
            }
            let maglev = try Maglev(nodes: nodes, configuration: .init(table: slots))
            return (0..<UInt64(slots)).map { maglev.node(forKeyHash: $0).rawValue }
        }
        #expect(try table([1, 1, 1, 1, 1, 1], slots: 7) == [2, 4, 0, 1, 5, 0, 3])
        #expect(try table([1, 2], slots: 17) == [1, 0, 0, 1, 0, 1, 1, 0, 1, 1, 1, 1, 1, 0, 1, 0, 1])
    }

    /// The output of the authors' program for 6,000 shards and as many keys, by its digest (dgryski/go-mpchash,
    /// testdata/compat.out).
    @Test("multi-probe agrees with its authors' program")
    func multiProbe() throws {
        func sipHash(_ text: String, _ seed: UInt64) -> UInt64 {
            var text = text
            return text.withUTF8 { SipHash.hash(UnsafeRawBufferPointer($0), key: (seed, 0)) }
        }
        let shards = (1...6_000).map { "shard-\($0)" }
        let nodes = shards.enumerated().map {
            PlacementNode(id: PlacementNodeID(rawValue: UInt32($0.offset)), name: $0.element)
        }
        let circle = try MultiProbe(nodes: nodes, configuration: .init(probes: 21)) { sipHash($0, 0) }
        let places = shards.map { key in
            shards[Int(circle.node(firstProbe: sipHash(key, 1), step: sipHash(key, 2)).rawValue)]
        }
        #expect(places.prefix(5) == ["shard-1389", "shard-4257", "shard-4744", "shard-4613", "shard-3027"])
        #expect(MD5.text(of: places.joined(separator: "\n") + "\n") == "3c8c617b8f193a12b04c414da353b700")
    }

    @Test("slots are assigned as redis-cli does when it creates a cluster of three")
    func redisCluster() throws {
        let slots = try HashSlots(nodes: someNodes(3))
        let owners = [0, 5_460, 5_461, 10_922, 10_923, 16_383].map { slots.node(forKeyHash: $0).rawValue }
        #expect(owners == [0, 0, 1, 1, 2, 2])
    }
}

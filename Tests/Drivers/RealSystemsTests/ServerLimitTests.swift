import ByteCoding
import Testing

@testable import RealSystems

@Suite("Reading the limits of running servers")
struct ServerLimitTests {
    @Test("etcd's quota is unknown if Status has 0, and without a bound if it is negative")
    func etcdStatus() throws {
        func space(quota: Int64) throws -> EtcdSpace {
            let status = ProtobufWriter {
                $0.write(3, 100)
                $0.write(12, UInt64(bitPattern: quota))
            }
            return EtcdSpace(status: try #require(ProtobufMessage(Bytes(status.bytes))))
        }
        #expect(try space(quota: 1_000).freeBytes == 900)
        #expect(try space(quota: 0).freeBytes == nil)
        #expect(try space(quota: -1).quotaBytes == .max)
    }

    @Test("ZooKeeper's quotas are read in the form that keeps old clients working")
    func zooKeeperQuota() {
        let text = "count=-1,bytes=20=;byteHardLimit=-1;countHardLimit=500"
        #expect(ZooKeeperServers.numbers(in: text) == ["bytes": 20, "countHardLimit": 500])
    }
}

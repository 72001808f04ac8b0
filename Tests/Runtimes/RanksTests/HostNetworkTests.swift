import Ranks
import Testing
import Tier

@Suite("Launchers and networks", .takingTurns)
struct HostNetworkTests {
    private static func host(_ number: UInt32, _ interfaces: (String, UInt32, Int)...) -> HostNetwork {
        let all = [("lo", 0x7F00_0001, 8), ("docker0", 0xAC11_0001, 16)] + interfaces.map { ($0, $1 + number, $2) }
        return HostNetwork(identity: "\(number)", interfaces: all.map { .init(name: $0, address: $1, prefix: $2) })
    }

    private static func choose(_ hosts: [HostNetwork], _ wanted: String? = nil) -> String {
        do {
            return try HostNetwork.addresses(of: hosts, wanted: wanted) { "rank \($0)" }.joined(separator: " ")
        } catch {
            return error.description
        }
    }

    @Test("ranks take loopback on one host, and otherwise the one network that they share")
    func automatic() {
        let (first, second) = (Self.host(1, ("eth0", 0x0A00_0000, 24)), Self.host(2, ("ens3", 0x0A01_0000, 32)))
        #expect(Self.choose([first, first]) == "127.0.0.1 127.0.0.1")
        #expect(Self.choose([first, second, first]) == "10.0.0.1 10.1.0.2 10.0.0.1")
        let gateway = Self.host(3, ("wan", 0xC000_0200, 24), ("eth1", 0x0A00_0000, 24))
        #expect(Self.choose([gateway, first]) == "10.0.0.3 10.0.0.1")
    }

    @Test("hosts with several networks need a choice, by name or by subnet")
    func chosen() {
        let hosts = [1, 2].map { Self.host($0, ("eth0", 0x0A00_0000, 24), ("ib0", 0x0A09_0000, 16)) }
        #expect(Self.choose(hosts).hasPrefix("rank 0 has several addresses"))
        #expect(Self.choose(hosts, "ib0") == "10.9.0.1 10.9.0.2")
        #expect(Self.choose(hosts, "10.0.0.0/24") == "10.0.0.1 10.0.0.2")
        for wanted in ["lo", "docker0", "eth7", "10.0.0.0/33"] {
            #expect(Self.choose(hosts, wanted).hasPrefix("rank 0 has no IPv4 address of its own on \(wanted)"))
        }
    }

    @Test("only a launcher that has started several ranks counts")
    func launchers() {
        func launcher(_ variables: [String: String]) -> Launcher? { Launcher { variables[$0] } }
        #expect(launcher(["OMPI_COMM_WORLD_SIZE": "5", "SLURM_STEP_NUM_TASKS": "2"])?.size == 5)
        #expect(launcher(["PMI_SIZE": "3"])?.libraries.first == "libmpich.so.12")
        #expect(
            launcher(["SLURM_STEP_NUM_TASKS": "2", "COORDBENCH_MPI": "/opt/libmpi.so"])?.libraries == ["/opt/libmpi.so"]
        )
        #expect(launcher(["OMPI_COMM_WORLD_SIZE": "1", "SLURM_STEP_NUM_TASKS": "2"]) == nil)
        #expect(launcher(["SLURM_NTASKS": "4"]) == nil)
        #expect(launcher(["PMI_SIZE": "3", "COORDBENCH_MPI": "off"]) == nil)
    }
}

import Harness
import Testing

@Suite("Addresses of real systems")
struct ServerURLTests {
    @Test(
        "each host of a list gets the scheme, the user and the options, and none keeps a secret",
        arguments: [
            ("etcd://a:2379,b:2379", ["etcd://a:2379", "etcd://b:2379"]),
            (
                "etcd://root:se,cret@a:1, [::1]:2?cacert=/c.pem",
                ["etcd://root:@a:1?cacert=/c.pem", "etcd://root:@[::1]:2?cacert=/c.pem"]
            ),
            ("zookeeper://a,b/apps/one", ["zookeeper://a/apps/one", "zookeeper://b/apps/one"]),
            ("consul://secret@a", ["consul://a"]), ("consul://a?token=secret", ["consul://a"]),
            ("postgresql://ann@a,b/shop?password=secret", ["postgresql://ann:@a/shop", "postgresql://ann:@b/shop"]),
            ("postgresql://a/one,postgresql://b/two", ["postgresql://a/one", "postgresql://b/two"]),
            ("redis://a:1,b:2", ["redis://a:1", "b:2"]),
        ])
    func lists(_ text: String, _ expected: [String]) {
        var passwords = ServerPasswords()
        #expect(passwords.takePasswords(fromList: text) == expected)
    }

    @Test(
        "the stored form reads as the same address",
        arguments: [
            "postgresql:///shop?host=/run/postgresql&options=-c%20x%3D1", "ETCD://a%40b:@[fe80::1%eth0]:1",
            "zk://a/b%3Fc",
        ])
    func stored(_ text: String) throws {
        let url = try ServerURL(parsing: text)
        #expect(try ServerURL(parsing: url.description) == url)
    }

    @Test(
        "a wrong port and a second secret are refused",
        arguments: [
            "etcd://a:0", "etcd://a:x", "etcd://a b", "postgresql://a?sslpassword=secret",
        ])
    func refused(_ text: String) { #expect(throws: (any Error).self) { try ServerURL(parsing: text) } }
}

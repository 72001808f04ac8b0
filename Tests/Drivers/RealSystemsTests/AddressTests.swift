import Harness
import InputFiles
import Testing

@testable import RealSystems

/// Reads the value of `--connect` for a system, or for none if the name is empty.
func servers(_ system: String, _ text: String) throws -> [ServerURL] {
    let products = [
        OutsideEntry(EtcdSystem.self), OutsideEntry(ZooKeeperSystem.self), OutsideEntry(ConsulSystem.self),
        OutsideEntry(PostgreSQLSystem.self), OutsideEntry(RedisSystem.self),
    ]
    let catalogue = SystemCatalogue(products.map { CatalogueEntry($0) })
    return try AddressReader(for: [system], in: catalogue).servers(in: [Placed(text, at: .builtIn)])[0]
}

@Suite("Addresses as people write them")
struct AddressTests {
    /// The system, the text, and each server as it is stored, with its password after a space.
    private static let forms: [(String, String, [String])] = [
        ("", "a:1,[::1]:2, /run/r.sock", ["a:1", "[::1]:2", "unix:///run/r.sock"]),
        ("", "redis://ann:se%3Acret@a/2", ["redis://ann:@a:6379/2 se:cret"]),
        ("", "redis://:p/w?x@a:1", ["a:1 p/w?x"]),
        ("", "redis://ann:12,x@a:1", ["redis://ann:@a:1 12,x"]),
        ("", "pw=@a:1", ["a:1 pw="]),
        ("", "ab/cd@a:1", ["a:1 ab/cd"]),
        ("", ":x@a:1,ann:y@b:2", ["a:1 x", "redis://ann:@b:2 y"]),
        ("", "redis://:x@a:1,b:2", ["a:1 x", "b:2"]),
        ("", "a:1,b:2/3?password=x,y@z", ["redis://a:1/3 x,y@z", "redis://b:2/3 x,y@z"]),
        ("", "unix://ann:x@/run/r.sock?db=2", ["unix:///run/r.sock?username=ann&db=2 x"]),
        ("", "redis://:x@a:1?sentinel_username=s&sentinel_password=y", ["redis://a:1?sentinel_username=s x"]),
        ("", "rediss://x@a,b/2", ["rediss://a/2 x", "rediss://b/2 x"]),
        (
            "", "etcd://root:se,cret@a:1, [::1]:2?cacert=/c.pem",
            ["etcd://root:@a:1?cacert=/c.pem se,cret", "etcd://root:@[::1]:2?cacert=/c.pem se,cret"]
        ),
        ("", "etcds://a:1?cert=ann@b.crt&key=ann@b.key", ["etcds://a:1?cert=ann%40b.crt&key=ann%40b.key"]),
        ("", "etcd://a?cacert=x,b", ["etcd://a?cacert=x%2cb"]),
        ("", "etcd://root@a", ["etcd://root:@a"]),
        ("etcd", "a:1,b:2", ["a:1", "b:2"]),
        ("etcd", "root:x@a:1,b:2", ["etcd://root:@a:1 x", "etcd://root:@b:2 x"]),
        ("etcd", "https://a:1,https://b:2?cacert=c", ["https://a:1?cacert=c", "https://b:2?cacert=c"]),
        ("etcd", "redis://root:@a:1", ["redis://root:@a:1"]),
        ("zookeeper", "a:1,b:2/kafka", ["zookeeper://a:1/kafka", "zookeeper://b:2/kafka"]),
        ("", "zk://a,b/apps/one", ["zk://a/apps/one", "zk://b/apps/one"]),
        ("", "consul://x@a", ["consul://a x"]),
        ("consul", "http://x@a", ["http://a x"]),
        ("consul", "a:1?token=x", ["a:1 x"]),
        ("consul", "unix:///run/c.sock?token=x", ["unix:///run/c.sock x"]),
        ("consul", "/run/c.sock?cacert=c", ["consul://?cacert=c&host=/run/c.sock"]),
        (
            "", "postgresql://ann:x@a/shop?application_name=ann@b",
            ["postgresql://ann:@a/shop?application_name=ann%40b x"]
        ),
        ("", "postgresql://a/shop?user=ann@b", ["postgresql://ann%40b:@a/shop"]),
        ("", "postgresql://a/shop?options=-cpath=x,b", ["postgresql://a/shop?options=-cpath%3dx%2cb"]),
        ("", "postgresql://ann:p/w%@a/shop", ["postgresql://ann:@a/shop p/w%"]),
        ("", "postgres://ann:p@w@a,b:2/shop", ["postgres://ann:@a/shop p@w", "postgres://ann:@b:2/shop p@w"]),
        ("", "postgresql://a/one,postgresql://b/two", ["postgresql://a/one", "postgresql://b/two"]),
        ("", "postgresql://a?sslpassword=x", ["postgresql://a"]),
        ("", "postgresql://ann@%2Frun:1/shop", ["postgresql://ann:@/shop?host=/run&port=1"]),
        ("", "postgresql:///shop?host=/run", ["postgresql:///shop?host=/run"]),
        ("", "host=a,b port=1 dbname=shop password='x y'", ["postgresql://a:1/shop x y", "postgresql://b:1/shop x y"]),
        ("", "hostaddr=::1,::2", ["postgresql://?hostaddr=%3a%3a1", "postgresql://?hostaddr=%3a%3a2"]),
        ("", "service=shop", ["postgresql://?service=shop"]),
        (
            "", "jdbc:postgresql://a/shop?user=ann&password=x+y&ssl=true&currentSchema=s&targetServerType=primary",
            ["postgresql://ann:@a/shop?options=-csearch_path%3ds&sslmode=verify-full x y"]
        ),
        ("", "postgresql+psycopg2://ann@a/shop", ["postgresql://ann:@a/shop"]),
        ("", "postgresql+psycopg:///shop?host=a:1&host=b:2", ["postgresql://a:1/shop", "postgresql://b:2/shop"]),
        ("postgresql", "ann@a:1", ["postgresql://ann:@a:1"]),
        ("postgresql", "ann:x@a:1/shop", ["postgresql://ann:@a:1/shop x"]),
        ("postgresql", "/run/postgresql", ["unix:///run/postgresql"]),
    ]

    @Test("an address names the servers that its product's client would use", arguments: forms)
    func reads(_ system: String, _ text: String, _ expected: [String]) throws {
        let urls = try servers(system, text)
        #expect(try urls.map { try $0.stored() + ($0.password.map { " \($0)" } ?? "") } == expected)
        let stored = try urls.map { try $0.stored() }
        #expect(try servers(system, stored.joined(separator: ",")).map { try $0.stored() } == stored)
        #expect(try stored.map { try ServerURL(parsing: $0).stored() } == stored)
    }

    private static let refusals: [(String, String, String)] = [
        ("", "postgresql://ann:S3CRET@a/shop@b", "two ways"), ("", "postgresql://ann:S3CRET@a:x/shop@b", "two ways"),
        ("", "postgresql://a:1?password=S3CRET&user=ann@b", "two ways"),
        ("", "postgresql://ann:S3CRET@a/one,two", "two ways"), ("", "zookeeper://ann:S3CRET@a/one,two", "two ways"),
        ("", "zookeeper://a:1/S3CRET@b", "two ways"), ("", "etcd://ann:S3CRET@a:1,bob:x@b:2", "two ways"),
        ("", "a:1,ann:S3CRET@b:2", "two ways"), ("", "etcd://ann:S3CRET@\u{301}a@b", "two ways"),
        ("", "etcd://ann:S3CRET@a:x?cert=ann@b", "host:port is needed"),
        ("", "etcd://ann:S3CRET@a?cret=ann@b", "no such option"), ("", "etcd://a?cacret=x", "no option 'cacret'"),
        ("", "etcd://ann:S3CRET@a,", "host:port is needed"), ("", "etcd://ann:S3CRET@", "host:port is needed"),
        ("", "postgresql://ann:S3CRET@a,/shop", "host:port is needed"),
        ("", "postgresql://ann:S3CRET/shop", "host:port is needed"), ("", "etcd://a:0", "host:port is needed"),
        ("", "postgresql://ann:S3CRET@a/shop?sslmdoe=x", "sslmdoe"), ("", "host=a password=x S3CRET=y", "libpq can't"),
        ("", "host=a password=x S3CRET", "libpq can't"), ("", "host=a,b,c port=1,2", "different lengths"),
        ("consul", "a:1?token=x&S3CRET", "no such option"), ("zookeeper", "a/kafka", "zookeeper://"),
        ("postgresql", "ann:S3CRET@a", "postgresql://"), ("", "host=a user=b;pwd=S3CRET", "another value"),
        ("", "consuls://a?cacert=ca.pem;token=S3CRET", "another value"),
        ("", "zookeeper://a/b&password=S3CRET", "another value"),
    ]

    @Test("a refusal names its cause, and neither the password nor Redis", arguments: refusals)
    func refuses(_ system: String, _ text: String, _ cause: String) throws {
        let reason = try #require(throws: ScenarioError.self) { try servers(system, text) }.reason
        #expect(reason.contains(cause) && !reason.contains("S3CRET"), "\(reason)")
        #expect(!reason.contains("redis") || text.hasPrefix("a:1,"), "\(reason)")
    }

    @Test("a certificate for plain Redis points to the scheme with TLS")
    func certificateWithoutTLS() throws {
        let reason = try #require(throws: ScenarioError.self) { try servers("", "redis://a?cacert=c") }.reason
        #expect(reason.contains("rediss://"), "\(reason)")
    }

    @Test("the servers of a cluster share the login and the path that any of them has")
    func common() throws {
        let url = try servers("", "zookeeper://a,zookeeper://ann:x@b/kafka").common()
        #expect([url.user, url.password, url.path] == ["ann", "x", "kafka"])
        #expect(throws: ScenarioError.self) { try servers("", "etcd://ann:x@a,etcd://ann:y@b").common() }
    }

    @Test("a socket of PostgreSQL may be named by its file")
    func socketFile() throws {
        let url = try servers("postgresql", "/run/postgresql/.s.PGSQL.5433")[0]
        #expect(ConnectionString.parameters(of: url) == ["host": "/run/postgresql", "port": "5433"])
    }

    @Test("a key that stands in place of its path isn't shown")
    func keyForPath() throws {
        let error = try #require(throws: DeploymentError.self) {
            try TLSContext(["key": "-----BEGIN KEY-----\nS3CRET"])
        }
        #expect(error.description.contains("path of a file") && !error.description.contains("S3CRET"))
    }
}

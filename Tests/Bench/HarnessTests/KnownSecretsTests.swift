import Harness
import LoadGeneration
import Testing
import Tier

@Suite("Known secrets", .takingTurns)
struct KnownSecretsTests {
    @Test(
        "a secret is masked where a server repeats it, and other text stays",
        arguments: [
            ("token Xq7-long-token.", "token ***."), ("idXq7-long-tokenx", "id***x"),
            ("cut at Xq7-long-t; check it", "cut at ***; check it"), ("Xq7-long-other", "Xq7-long-other"),
            ("'Zq' isn't aZq", "'***' isn't aZq"), ("user Yq9name", "user Yq9name"),
            ("zk://a: write user:password@host", "zk://a: write user:password@host"),
        ])
    func masks(_ text: String, _ expected: String) {
        KnownSecrets.add(["Xq7-long-token", "Zq", "Yq9name", "", nil], of: ServerURL(host: "Yq9name", port: 1))
        #expect(DeploymentError(text).description == expected)
    }
}

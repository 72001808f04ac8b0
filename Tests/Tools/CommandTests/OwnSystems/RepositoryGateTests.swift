import Foundation
import Testing
import Tier

@Suite("A gate in a user's repository", .needs("python3", "git"), .slow, .takingTurns, .timeLimit(.minutes(20)))
struct RepositoryGateTests {
    @Test("a gate takes the system file beside it, not that of the current folder")
    func beside() async throws {
        let result = try await Command.script(
            """
            coordbench init http
            coordbench init http change
            echo 'wrong-key: 1' >>change/mine.yaml
            coordbench gate change/gate.yaml
            """)
        result.expect(status: 64, error: "change/mine.yaml")
    }

    @Test("a build that fails is named with the end of its output")
    func failedBuild() async throws {
        let result = try await Command.script(
            """
            coordbench init http
            echo 'build: echo no such header; false; true' >>mine.yaml
            coordbench run mine.yaml
            """)
        result.expect(status: 69, error: "the build of mine.yaml ended with exit code 1")
        #expect(result.errors.contains("no such header"))
    }

    /// A repository whose server is built. Each build notes its version outside of it.
    private static let project = """
        export TMPDIR=$PWD/temporary LOG=$PWD/log
        mkdir temporary
        coordbench init http project >/dev/null
        cd project
        commit() { git add "$@" && git -c user.name=t -c user.email=t@localhost commit -qm "$*"; }
        git init -q
        mv server.py source.py
        commit source.py
        sed -i 's/^nodes: 3/nodes: 1/' mine.yaml
        echo 'build: cp source.py server.py; cat version >>"$LOG"' >>mine.yaml
        echo 'checks: [{kind: paired, trials: {systems: mine.yaml, key-count: 4, clients: 2}}]' >gate.yaml
        echo old >version
        commit .
        echo new >version

        """

    @Test("the base is checked out, both sides are built, and the repository stays as it was")
    func revision() async throws {
        let result = try await Command.script(
            Self.project + """
                state() { find . -type f -exec cksum {} + | sort; }
                before=$(state)
                coordbench gate gate.yaml --base git:HEAD --output ../out >&2
                echo $? $(sort ../log) $(ls ../temporary)
                [ "$before" = "$(state)" ] || exit
                cd .. && cp -r out again
                coordbench compare out again | grep -q throughput
                """)
        #expect(result.status == 0 && result.output == "5 new old\n", "\(result.testDescription)")
    }

    @Test("a base without the system file blocks unless the gate excuses it, and a mistyped base always does")
    func missingBase() async throws {
        let result = try await Command.script(
            Self.project + """
                gate() { coordbench gate gate.yaml --base $1 --output ../out >&2; echo $?; }
                gate git:HEAD~1
                sed -i 's/kind: paired/&, on-broken-base: warn/' gate.yaml
                gate git:mian
                gate main
                gate git:HEAD~1 >/dev/null
                grep -c brokenBase ../out/gate.json
                """)
        #expect(result.output == "64\n69\n64\n1\n", "\(result.testDescription)")
    }

    @Test("init writes a workflow on request")
    func workflow() async throws {
        let result = try await Command.script(
            """
            coordbench init http a --ci github >&2 && coordbench init http b --ci gitlab >&2
            cat a/.github/workflows/gate.yml b/.gitlab-ci.yml | grep -c 'coordbench gate gate.yaml --base'
            """)
        #expect(result.output == "2\n", "\(result.testDescription)")
    }

    @Test("the base keeps its own files despite a renamed system file and an absolute link, and can't be forgotten")
    func renamed() async throws {
        let result = try await Command.script(
            Self.project + """
                echo old >real
                ln -sf "$PWD/real" version
                commit .
                echo new >real
                git mv mine.yaml other.yaml
                sed -i 's/mine.yaml/other.yaml/; s/kind: paired/&, on-broken-base: warn/' gate.yaml
                coordbench gate gate.yaml --base git:HEAD --output ../out >&2
                echo $(sort ../log)
                coordbench gate gate.yaml --output ../out >&2
                """)
        #expect(result.status == 64 && result.output == "new old\n", "\(result.testDescription)")
    }

    @Test("a change that doesn't start is named, and a git that fails excuses no base")
    func blame() async throws {
        let result = try await Command.script(
            Self.project + """

                sed -i 's/kind: paired/&, on-broken-base: warn/' gate.yaml
                echo 'exit(1)' >source.py
                coordbench gate gate.yaml --base git:HEAD --output ../out
                echo broken >.git/index
                coordbench gate gate.yaml --output ../out
                """)
        result.expect(status: 64, error: "the change, the work tree, doesn't run")
    }

    @Test("a stored check runs the candidate's own system file")
    func candidate() async throws {
        let result = try await Command.script(
            Self.project + """

                sed -i 's/^checks: ./&{kind: stored, trials: {systems: mine.yaml}, require: verdict == correct}, /' gate.yaml
                sed -i 's/^build: .*/build: exit 7/' mine.yaml
                commit .
                sed -i 's/exit 7/exit 8/' mine.yaml
                coordbench gate gate.yaml --base git:HEAD~1 --candidate git:HEAD --output ../out
                """)
        result.expect(status: 69, error: "exit code 7")
    }
}

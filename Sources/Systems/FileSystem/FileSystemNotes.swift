import ProtocolKit

extension SystemNotes {
    static let fileSystem = SystemNotes(
        behaviour: [
            """
            `create`, `stat` and `delete` work on a user's own empty files, in one directory for all users, as in \
            mdtest.
            """,
            """
            `write` writes files of up to 16 transfers and syncs each on close, as `ior -F -e` does. `read` reads the \
            user's last file. `--value-size` is the size of a transfer.
            """,
            """
            `append` opens a log that all users share, appends, syncs and closes. `rename`, `list` and `race` contend \
            for `--key-count` names.
            """,
            """
            Throughput counts opening and closing too. It leaves out operations that find no file, an existing name, \
            no lease or the end of a file.
            """,
            "The column `copies` is the mean number of replicas of an append.",
            """
            The column `restored after` is the time from a dead data node's last heartbeat until all blocks have \
            their replicas again. It is missing if the run ends or the leader changes first.
            """,
            "With `--connect`, give the addresses of all nodes in order.",
            """
            A lease works only at the data node that gave it. After `NOLEASE`, the appends since the last sync may or \
            may not be in the file.
            """,
            """
            The commands on one lease keep their order, and so do a connection's commands on names. For any other \
            order, wait for the answer.
            """,
        ],
        verdict: [
            """
            `names-linearizable` covers creates, stats, lists, renames and deletes. It is `unknown` if a directory of \
            shared names has more than 128 operations at once.
            """,
            """
            `synced-bytes-read-back` checks that reads return the synced appends, and that no file shrinks. It is \
            `unknown` if no append was read, or if a read stays unanswered.
            """,
            """
            The loss of an append that is never read again isn't seen. Only `simulate` checks that every synced block \
            has its replicas in the end.
            """,
        ],
        leavesOut: [
            """
            A data node holds all its blocks in memory, behind one log. So reads never touch the disk, and a damaged \
            log costs the whole node.
            """,
            """
            Clients don't talk to the replicas. Bytes take one more hop if the client's data node doesn't hold the \
            block.
            """,
            "An open file has one append in flight, so high rates need several writers.",
            "There are no writes in place, truncation, links, owners, permissions, times or quotas.",
            "The nodes are fixed.",
        ],
        limits: [
            """
            A path has at most 1,024 bytes and 32 names of 255 bytes. Control characters, empty names, `.` and `..` \
            are refused.
            """,
            "An append or a read has at most 4 MiB, and a file at most 16,384 blocks.",
            "A data node has at most 65,536 replicas and 4,096 open files. A cluster has at most 2²⁴ names.",
            "A data node's log can grow to a little more than twice the size of its blocks.",
            "The load comes from one host.",
        ],
        commands: [
            "FS.CREATE path [verifier]":
                "`OK` or `EXISTS`, and a status. Missing parent directories are made. The verifier is an integer ≥ 0.",
            "FS.MKDIR path": "As `FS.CREATE`, for a directory.",
            "FS.RENAME path new-path": "`OK` or `EXISTS`, and a status. It replaces nothing.",
            "FS.STAT path": """
            `OK` and a status, or null. A status is `file` or `directory`, the synced bytes or the number of \
            names, and the verifier.
            """,
            "FS.DELETE path [RECURSIVE]": "As `FS.STAT`.",
            "FS.LIST path [cursor]":
                "The next cursor or 0, and up to 256 names in no order. A name may be on two pages.",
            "FS.OPEN path [FORCE]":
                "A lease and the length of an existing file, or `LEASED`. `FORCE` takes the lease from its holder.",
            "FS.APPEND lease data": "The length with these bytes, once they are durable on the data nodes.",
            "FS.SYNC lease": "The synced length. Only now are the appends a part of the file.",
            "FS.CLOSE lease": "As `FS.SYNC`, and the lease ends.",
            "FS.WRITE path data [FORCE]": "As `FS.CLOSE`. It opens, appends and closes in one command.",
            "FS.READ path offset count": "The synced length and the bytes. A read stops at the end of a block.",
        ])
}

"""What the statements of PostgreSQL's drivers do. Lists have snapshot isolation, and accounts have row locks."""

import collections
import re

from liar import Values

KEPT_ELEMENTS = 8
PROCESS = 7
SETTINGS = {"server_version": b"15.0", "server_version_num": b"150000", "deadlock_timeout": b"10ms"}
# The answers to the checks before a load, by the name of their column.
COLUMNS = {"process": PROCESS, "identity": 1, "sessions": 0, "allowed": 1000, "used": 0, "bytes": 0}


class Refusal(Exception):
    """An error, with its SQLSTATE and its text."""


class Transaction:
    def __init__(self, snapshot):
        self.snapshot = snapshot
        self.lists, self.balances = {}, {}


class Database:
    def __init__(self, loop, liar):
        self.loop, self.liar = loop, liar
        self.values = Values(liar)
        self.sessions, self.prepared, self.waiting = {}, {}, {}
        self.advisory = collections.defaultdict(list)
        self.balances, self.row_locks = {}, {}
        # For each key, its lists with the numbers of their commits.
        self.versions = collections.defaultdict(lambda: [(0, (0, ()))])
        self.commits = 0

    def start(self, client, query):
        self.waiting[client] = query
        self.resume()

    def resume(self):
        """Runs queries until all that are left wait for locks."""
        count = None
        while count != len(self.waiting):
            count = len(self.waiting)
            for client, query in list(self.waiting.items()):
                if not client.is_open or next(query, "ended") == "ended":
                    del self.waiting[client]

    def end(self, transaction, commits):
        for account in [account for account, holder in self.row_locks.items() if holder is transaction]:
            del self.row_locks[account]
        if commits and not self.liar.lies("lost-commit", transaction.lists or transaction.balances):
            self.commits += 1
            self.balances.update(transaction.balances)
            for key, value in transaction.lists.items():
                self.versions[key].append((self.commits, value))


class Session:
    def __init__(self, database, client):
        self.database, self.liar, self.client = database, database.liar, client
        self.transaction, self.status = Transaction(database.commits), b"I"

    def finish(self, commits):
        self.database.end(self.transaction, commits)
        self.transaction = Transaction(self.database.commits)

    def end_query(self):
        if self.status == b"I":
            self.finish(commits=True)

    def fail(self):
        self.finish(commits=False)
        self.status = b"I" if self.status == b"I" else b"E"

    def close(self):
        self.finish(commits=False)
        for holders in self.database.advisory.values():
            holders[:] = [holder for holder in holders if holder is not self]
        self.database.loop.after(0, self.database.resume)

    def confirm(self, may_fail=True):
        if self.liar.troubles(self.client, may_fail):
            raise Refusal(b"40003", b"statement completion unknown")

    def query(self, text):
        database, numbers = self.database, lambda: [int(word) for word in re.findall(r"(?<=[ (])-?\d+", text)]
        match text.split():
            case ["EXECUTE", call, *_]:
                return (yield from self.execute(call.partition("(")[0], numbers()))
            case ["SET", "application_name", "=", name]:
                database.sessions[name.strip("'")] = self
            case ["BEGIN", *_]:
                self.transaction, self.status = Transaction(database.commits), b"T"
            case ["ROLLBACK"]:
                self.finish(commits=False)
                self.status = b"I"
            case ["COMMIT"]:
                self.commit()
            case ["PREPARE", "TRANSACTION", name]:
                database.prepared[name] = self.transaction
                self.transaction, self.status = Transaction(database.commits), b"I"
                self.confirm()
            case [verb, "PREPARED", name]:
                if name not in database.prepared:
                    raise Refusal(b"42704", b"no such prepared transaction")
                database.end(database.prepared.pop(name), commits=verb == "COMMIT")
                self.confirm()
            case ["SHOW", name]:
                return [SETTINGS.get(name, b"off")]
            case ["INSERT", *_]:
                balance, first, last, servers, server = numbers()
                for account in range(first + (server - first) % servers, last + 1, servers):
                    database.balances.setdefault(account, balance)
            case ["SELECT", "balance", *_]:
                accounts = sorted(database.balances.keys() & range(*numbers()))
                while database.row_locks.keys() & accounts:
                    yield
                return [b"%d" % database.balances[account] for account in accounts]
            case ["SELECT", "coalesce(sum(balance),", *_]:
                return [b"%d" % sum(database.balances.values())]
            case ["SELECT", "pg_terminate_backend(pid)", *_, "application_name", "=", name]:
                if session := database.sessions.get(name.strip("'")):
                    session.client.close()
            case ["SELECT", *_, "AS", column] if column in COLUMNS:
                return [b"%d" % COLUMNS[column]]

    def commit(self):
        self.status = b"I"
        versions, transaction = self.database.versions, self.transaction
        has_conflict = any(versions[key][-1][0] > transaction.snapshot for key in transaction.lists)
        if not self.liar.lies("lost-update", has_conflict) and has_conflict:
            raise Refusal(b"40001", b"could not serialize access due to concurrent update")
        self.finish(commits=True)
        self.confirm()

    def execute(self, name, arguments):
        values = self.database.values
        if name == "get":
            return [value] if (value := values.get(*arguments)) is not None else []
        if name == "put":
            values.put(*arguments)
            return self.confirm(values.is_loaded)
        numbers = [int.from_bytes(word, "big", signed=True) if isinstance(word, bytes) else word for word in arguments]
        if name == "move":
            return (yield from self.move(*numbers))
        if name in ("take", "give"):
            return (yield from self.advise(name == "take", self.database.advisory[numbers[0]]))
        return self.use_list(name, *numbers)

    def advise(self, takes, holders):
        if not takes:
            holders.remove(self)
            self.confirm()
            return [b"\0" if self.liar.lies("lost-lock") else b"\1"]
        if not self.liar.lies("double-grant", holders):
            while holders:
                yield
        holders.append(self)
        self.confirm()

    def move(self, account, amount):
        database, transaction = self.database, self.transaction
        while database.row_locks.setdefault(account, transaction) is not transaction:
            yield
        balance = transaction.balances.get(account, database.balances[account]) + amount
        if not self.liar.lies("overdraft", balance < 0 and amount < 0) and balance < 0 and amount < 0:
            raise Refusal(b"23514", b"the balance would be negative")
        transaction.balances[account] = balance

    def use_list(self, name, key, *new):
        transaction = self.transaction
        seen = next(value for commit, value in reversed(self.database.versions[key]) if commit <= transaction.snapshot)
        length, elements = transaction.lists.get(key, seen)
        if name.startswith("put"):
            transaction.lists[key] = (len(new), new)
            return []
        if name == "extend":
            length, elements = transaction.lists[key] = (length + 1, (elements + new)[-KEPT_ELEMENTS:])
        return [" ".join(map(str, (length, *elements))).encode()] if length else []

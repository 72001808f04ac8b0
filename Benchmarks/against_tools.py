"""Holds the drivers of real systems against the usual load tools, in turns on the same servers.

    python3 Benchmarks/against_tools.py .build/release/coordbench [ROUNDS] [SYSTEM ...]

It needs the servers, and h2load (nghttp2-client), wrk, pgbench and redis-benchmark. It prints the driver's figure, and
that divided by the tool's: the rate with 16 connections, and the mean latency with one.
"""

import contextlib
import csv
import glob
import os
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path

SECONDS = 2
VALUE = "x" * 256
# The load's values differ at both ends. Consul and PostgreSQL have less to do if a write changes nothing.
VALUES = [f"{number:x}{VALUE[2:]}{number:x}" for number in range(16)]
WRK_PUTS = f"""
local requests, count = {{}}, 0
function init()
  for place, value in ipairs({{{", ".join(map(repr, VALUES))}}}) do
    requests[place] = wrk.format("PUT", nil, nil, value)
  end
end
function request()
  count = count + 1
  return requests[count % #requests + 1]
end
"""
# As long as the load's own keys.
KEY = "coordbench:12345678:k0"
# The messages of etcd's get and put.
KEY_FIELD = bytes([0x0A, len(KEY)]) + KEY.encode()
PUT_MESSAGE = KEY_FIELD + b"\x12\x80\x02" + VALUE.encode()

# Operations a second, and the mean latency in seconds.
Figures = tuple[float, float]


@dataclass
class Case:
    """One load, as coordbench's arguments and as a run of a tool with some connections."""

    name: str
    arguments: str
    tool: Callable[[int], Figures]
    # Further arguments for a single client.
    alone: str = ""


def shell(command: str) -> str:
    return subprocess.run(command, shell=True, check=True, capture_output=True, text=True).stdout


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return int(probe.getsockname()[1])


@contextlib.contextmanager
def server(command: str, ready: str) -> Iterator[None]:
    with subprocess.Popen(f"exec {command} >>log 2>&1", shell=True) as process:
        try:
            while subprocess.run(ready, shell=True, check=False, capture_output=True).returncode != 0:
                if process.poll() is not None:
                    sys.exit(Path("log").read_text())
                time.sleep(0.2)
            yield
        finally:
            process.terminate()


def figures(output: str, rate: str, latency: str, trouble: str) -> Figures:
    """Reads a tool's output by patterns. That of the latency has groups for the number and its unit."""
    found_rate, found_latency = re.search(rate, output), re.search(latency, output)
    if not found_rate or not found_latency or re.search(trouble, output):
        sys.exit(output)
    return float(found_rate[1]), float(found_latency[1]) * {"us": 1e-6, "ms": 1e-3, "s": 1}[found_latency[2]]


def h2load(url: str, method: str, message: bytes, flags: str = "") -> Callable[[int], Figures]:
    Path(method).write_bytes(b"\0" + len(message).to_bytes(4, "big") + message)
    call = f"-d {method} -H 'content-type: application/grpc' -H 'te: trailers' {url}/etcdserverpb.KV/{method}"
    return lambda clients: figures(
        shell(f"h2load -c {clients} -D {SECONDS} {flags} {call}"),
        r"([\d.]+) req/s",
        r"time for request: +\S+ +\S+ +([\d.]+)(\w+)",
        r"[1-9]\d* (failed|errored)",
    )


def etcd(servers: contextlib.ExitStack) -> list[Case]:
    port, peer = free_port(), f"http://127.0.0.1:{free_port()}"
    url = f"http://127.0.0.1:{port}"
    flags = f"--listen-client-urls {url} --advertise-client-urls {url} --listen-peer-urls {peer}"
    servers.enter_context(server(f"etcd {flags}", f"etcdctl --endpoints {url} put {KEY} {VALUE}"))

    load = f"--connect etcd://127.0.0.1:{port} --key-count 1 --mix"
    return [
        Case("etcd get, h2load", f"{load} get", h2load(url, "Range", KEY_FIELD)),
        Case("etcd put, h2load", f"{load} put", h2load(url, "Put", PUT_MESSAGE)),
    ]


def consul(servers: contextlib.ExitStack) -> list[Case]:
    port = free_port()
    ports = f"http={port}, server={free_port()}, serf_lan={free_port()}, serf_wan=-1, dns=-1, grpc=-1"
    flags = f"-bind 127.0.0.1 -log-level warn -hcl 'disable_update_check=true ports {{{ports}}}'"
    ready = f"consul kv put -http-addr 127.0.0.1:{port} {KEY} {VALUE}"
    servers.enter_context(server(f"consul agent -server -bootstrap -data-dir consul {flags}", ready))
    Path("put.lua").write_text(WRK_PUTS)

    def wrk(options: str, query: str) -> Callable[[int], Figures]:
        return lambda clients: figures(
            shell(f"wrk -t 1 -c {clients} -d {SECONDS}s {options} 'http://127.0.0.1:{port}/v1/kv/{KEY}{query}'"),
            r"Requests/sec: +([\d.]+)",
            r"Latency +([\d.]+)(\w+)",
            "Non-2xx|Socket errors",
        )

    load = f"--connect consul://127.0.0.1:{port} --key-count 1 --mix"
    return [
        Case("consul get, wrk", f"{load} get", wrk("", "?raw&consistent")),
        Case("consul put, wrk", f"{load} put", wrk("-s put.lua", "")),
    ]


def postgresql(servers: contextlib.ExitStack) -> list[Case]:
    port, programs = free_port(), max(glob.glob("/usr/lib/postgresql/*/bin"))
    user = "setpriv --reuid=65534 --regid=65534 --clear-groups" if os.geteuid() == 0 else ""
    url = f"postgresql://bench@127.0.0.1:{port}/postgres"
    Path("password").write_text(os.urandom(12).hex())
    os.environ["PGPASSWORD"] = Path("password").read_text()
    os.chmod(".", 0o777)
    shell(f"{user} {programs}/initdb -D data -U bench -A md5 --pwfile password --no-sync")
    table = "CREATE TABLE t (key bytea PRIMARY KEY, value bytea NOT NULL) WITH (fillfactor = 50)"
    rows = f"INSERT INTO t SELECT generate_series(1000000000000000000, 1000000000000000999)::text::bytea, '{VALUE}'"
    command = f"{user} {programs}/postgres -D data -h 127.0.0.1 -p {port} -k ''"
    servers.enter_context(server(command, f'psql {url} -c "{table}; {rows}"'))

    def pgbench(name: str, statement: str) -> Callable[[int], Figures]:
        scripts = ""
        for place, value in enumerate(VALUES):
            own = statement.replace(":value", f":value{place}")
            Path(f"{name}{place}").write_text(f"\\set key 1000000000000000000 + random(0, 999)\n{own}\n")
            scripts += f" -D value{place}={value} -f {name}{place}"
            if own == statement:
                break
        return lambda clients: figures(
            shell(f"pgbench -n -M prepared -c {clients} -T {SECONDS} {scripts} {url}"),
            r"tps = ([\d.]+)",
            r"latency average = ([\d.]+) (\w+)",
            r"failed transactions: [1-9]",
        )

    put = "INSERT INTO t VALUES (:key, :value) ON CONFLICT (key) DO UPDATE SET value = EXCLUDED.value"
    load = f"--connect {url} --mix"
    return [
        Case("postgresql get, pgbench", f"{load} get", pgbench("get", "SELECT value FROM t WHERE key = :key")),
        Case("postgresql put, pgbench", f"{load} put", pgbench("put", put)),
    ]


def redis(servers: contextlib.ExitStack) -> list[Case]:
    ports = [free_port() for _ in range(3)]
    for port in ports:
        flags = f"--cluster-enabled yes --cluster-port {free_port()} --cluster-config-file {port}.conf"
        command = f"redis-server --bind 127.0.0.1 --port {port} --save '' {flags}"
        servers.enter_context(server(command, f"redis-cli -p {port} ping"))
    shell(f"redis-cli --cluster create {' '.join(f'127.0.0.1:{port}' for port in ports)} --cluster-yes")
    for port in ports:
        while "cluster_state:ok" not in shell(f"redis-cli -p {port} cluster info"):
            time.sleep(0.2)

    # With several threads the tool notices its end up to 250 ms late, which would understate its rate.
    def benchmark(clients: int) -> Figures:
        load = f"-c {clients} -n {40_000 * min(clients, 4)} -r 1000 -d 256 -t set"
        output = shell(f"redis-benchmark --cluster -p {ports[0]} --threads 1 {load} --csv")
        row = next(csv.reader(output.splitlines()[-1:]))
        return float(row[1]), float(row[2]) / 1e3

    # A connection of the tool stays with one node, so a single client of the driver does too.
    load, alone = f"redis[mode=cluster] --connect 127.0.0.1:{ports[0]} --mix put", "--key-prefix {bench}"
    return [Case("Redis Cluster put, redis-benchmark", load, benchmark, alone)]


def driver(program: Path, arguments: str, clients: int) -> Figures:
    flags = f"--clients {clients} --duration {SECONDS}s --warm-up 200ms --allow-invalid --format csv --output results"
    # Reads alone leave the verdict unknown, which is exit code 5.
    output = shell(f"'{program}' run {arguments} {flags} || [ $? -eq 5 ]")
    row = next(csv.DictReader(output.splitlines()))
    return float(row["throughput_per_s"]), float(row["latency_mean_ns"]) / 1e9


def ratios(program: Path, case: Case, clients: int, rounds: int) -> str:
    place = 1 if clients == 1 else 0
    pairs: list[tuple[float, float]] = []
    for number in range(rounds):
        before = case.tool(clients) if number % 2 else None
        own = driver(program, f"{case.arguments} {case.alone if clients == 1 else ''}", clients)
        pairs.append((own[place], (before or case.tool(clients))[place]))
    all_ratios = [own / other for own, other in pairs]
    own_figure = statistics.median(own for own, _ in pairs)
    text = f"{own_figure * 1e6:,.0f} µs" if place else f"{own_figure:,.0f}/s"
    return f"{text} | {statistics.median(all_ratios):.2f} ({min(all_ratios):.2f} to {max(all_ratios):.2f})"


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    program, rounds = Path(sys.argv[1]).resolve(), int((sys.argv[2:] or ["5"])[0])
    for system in etcd, consul, postgresql, redis:
        if sys.argv[3:] and system.__name__ not in sys.argv[3:]:
            continue
        with tempfile.TemporaryDirectory(dir="/var/tmp") as folder, contextlib.ExitStack() as servers:
            os.chdir(folder)
            for case in system(servers):
                cells = [ratios(program, case, clients, rounds) for clients in (16, 1)]
                print(f"| {case.name} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()

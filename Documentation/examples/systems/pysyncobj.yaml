# PySyncObj, a Raft library, behind a small HTTP server. Needs: pip install pysyncobj
system: pysyncobj
service: key-value
promise: linearizable
options:
  reads: [log, local]           # the library reads its local copy, unless a read goes through the log
  election-ms: 400
nodes: 3
start: python3 pysyncobj_server.py
leader: {http: /status, field: leader, term: term}
client:
  http:
    get: {path: /kv/$KEY, missing: 404}
    put: {path: /kv/$KEY, body: $VALUE}
    not-done: 503

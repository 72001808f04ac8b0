# A system file. Documentation/reference/system-file.md describes all keys.
# Without options, a node needs no file: coordbench run --node ./node.py
system: mine
service: lin-kv                 # or txn-list-append, txn-rw-register
network: maelstrom
options:
  store: [lin-kv, seq-kv]       # $STORE; choose with './mine.yaml[store=seq-kv]'
nodes: 3
# build: make
start: ./node.py

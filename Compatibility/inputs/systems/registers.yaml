service: txn-rw-register
promise: snapshot-isolation
start: ./server
client:
  http:
    txn: {path: /txn, body: $TXN}

service: transactions
promise: strict-serializable
start: ./server
client:
  http:
    txn: {method: POST, path: /txn, headers: {Mode: strict}, json: {steps: $TXN}, ok: 200, conflict: 409, value: steps}
    not-done: 503
    headers: {Accept: application/json}
    tls: off

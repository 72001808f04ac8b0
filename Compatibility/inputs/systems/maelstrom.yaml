service: txn-list-append
promise: read-committed
start: ./server
network: maelstrom

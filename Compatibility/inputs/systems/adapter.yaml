service: key-value
promise: regular
start: ./server
client: {adapter: ./adapter, operations: [cas, delete]}

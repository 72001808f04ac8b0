service: key-value
promise: eventual
start: ./server
client: consul

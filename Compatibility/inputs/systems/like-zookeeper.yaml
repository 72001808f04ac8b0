service: key-value
promise: session
start: ./server
client: zookeeper

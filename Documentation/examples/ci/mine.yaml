system: mine
service: key-value
build: make
start: ./server --bind $HOST --port $PORT --dir "$DATA"
client: redis

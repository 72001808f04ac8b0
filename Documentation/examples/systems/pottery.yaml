# The Redlock of pottery, on independent servers. Needs: apt install redis-server; pip install pottery
system: pottery
service: lock
promise: exclusive
nodes: 3
start: redis-server --bind $HOST --port $PORT --dir "$DATA" --save '' --protected-mode no
client:
  adapter: python3 pottery_adapter.py

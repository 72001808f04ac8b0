"""Servers that speak a product's protocol and may lie: main.py PRODUCT SERVERS CONDUCT INTERVAL

It prints their addresses. When its input has a line or ends, it prints how often they lied, and ends.
"""

import importlib
import sys

from liar import Liar
from sockets import Loop

product, count, conduct, interval = sys.argv[1:]
loop, liar = Loop(), Liar(conduct, int(interval))
module = importlib.import_module(product)
print(*(loop.listen(module.Server(loop, liar).accept) for _ in range(int(count))), flush=True)
loop.run(until_readable=sys.stdin)
print(liar.told, flush=True)

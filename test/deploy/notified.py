"""Listens where systemd would (NOTIFY_SOCKET), and prints each message on a line.

Parameter: the path of the socket.
"""

import socket
import sys

listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
print("listening", flush=True)
while True:
    print(listener.recv(4096).decode(), flush=True)

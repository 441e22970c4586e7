"""Correct: every third cluster finds a port taken. A socket of its own stands in for that of another program."""
import socket
from store import Store, is_unlucky_cluster, listeners

if is_unlucky_cluster():
    other_program = socket.create_server(listeners[1])
Store().serve()

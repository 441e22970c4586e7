#!/usr/bin/python3
"""Runs its arguments under ptrace, with all their children, as a debugger does. It changes nothing in them."""

import ctypes
import os
import signal
import sys

PTRACE_TRACEME, PTRACE_CONT, PTRACE_SETOPTIONS = 0, 7, 0x4200
FOLLOW_FORK_VFORK_CLONE_EXEC = 0x2 | 0x4 | 0x8 | 0x10
WAIT_FOR_ALL_THREADS = 0x40000000

ptrace = ctypes.CDLL(None).ptrace
ptrace.argtypes = [ctypes.c_long] * 4

child = os.fork()
if child == 0:
    if ptrace(PTRACE_TRACEME, 0, 0, 0) != 0:
        sys.exit("tracer.py cannot trace its child")
    os.execvp(sys.argv[1], sys.argv[1:])

while True:
    pid, status = os.waitpid(-1, WAIT_FOR_ALL_THREADS)
    if os.WIFSTOPPED(status):
        stop = os.WSTOPSIG(status)
        is_caused_by_tracing = stop in (signal.SIGTRAP, signal.SIGSTOP)
        ptrace(PTRACE_SETOPTIONS, pid, 0, FOLLOW_FORK_VFORK_CLONE_EXEC)
        ptrace(PTRACE_CONT, pid, 0, 0 if is_caused_by_tracing else stop)
    elif pid == child:
        sys.exit(os.waitstatus_to_exitcode(status))

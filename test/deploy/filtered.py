"""Runs a program under a filter of system calls, as systemd does by SystemCallFilter.

Parameters: the names of the calls that it may make, comma-separated; the program and its parameters.
"""

import os
import sys

import seccomp

allowed, *command = sys.argv[1:]
# What is not listed ends the process by SIGSYS.
filter = seccomp.SyscallFilter(seccomp.KILL_PROCESS)
for name in allowed.split(","):
    try:
        filter.add_rule(seccomp.ALLOW, name)
    except RuntimeError:
        # Another processor's.
        pass
filter.load()
os.execvp(command[0], command)

"""Prints a linker script that groups functions by the time at which they run.

The arguments are the program and three profiles of callgrind: the start, a short demo and a longer one.
"""

import re
import subprocess
import sys
from collections import Counter, defaultdict

# An idle bus needs the first two groups, and a busy one the last two.
GROUPS = [{"start"}, {"start", "messages"}, {"messages"}]
# The additional calls in the longer demo from which a function counts as work for messages.
OFTEN = 5


def calls(profile):
    """Returns the number of calls of each function."""
    counts = Counter()
    with open(profile) as lines:
        for line in lines:
            key, _, value = line.strip().partition("=")
            if key == "cfn":
                function = value
            elif key == "calls":
                counts[function] += int(value.split()[0])
    return counts


def functions(binary):
    """Returns the names of each function. It has several if the compiler has merged equal functions."""
    by_address = defaultdict(list)
    for line in subprocess.check_output(["nm", "--defined-only", binary], text=True).splitlines():
        address, kind, name = line.split()
        if kind in "tTW":
            by_address[address].append(name)
    return by_address.values()


def stable(name):
    """Removes the hash from a mangled name, because it changes with the version and the dependencies."""
    return re.sub(r"(?<=17h)[0-9a-f]{16}E.*|\.llvm\.\d+", "", name)


def prefixes(name):
    """Returns the beginnings of a name that end with a word, the shortest first."""
    return [name[: word.end()] for word in re.finditer(r"[a-z]{3,}", name)] + [name]


def main(binary, *profiles):
    start, short, longer = map(calls, profiles)
    times = defaultdict(set)
    for names in functions(binary):
        runs = {"start" for name in names if start[name]}
        runs |= {"messages" for name in names if longer[name] - short[name] >= OFTEN}
        for name in names:
            times[stable(name)] |= runs
    below = defaultdict(set)
    for name, runs in times.items():
        for prefix in prefixes(name):
            below[prefix].add(frozenset(runs))

    def pattern(name):
        """Returns the shortest prefix whose functions are all in the same group."""
        return next((prefix for prefix in prefixes(name) if len(below[prefix]) == 1), name)

    print("/* Written by `make layout`. Puts the functions that a running bus needs next to each other. */")
    print("SECTIONS { .text.used : {")
    # These sections are not named after a function alone.
    print("*(.text .text.startup* .text.unlikely*)")
    for group in GROUPS:
        print(f"/* {' and '.join(sorted(group))} */ *(")
        for prefix in sorted({pattern(name) for name, runs in times.items() if runs == group}):
            print(f".text.{prefix}*")
        print(")")
    print("} } INSERT AFTER .text;")


main(*sys.argv[1:])

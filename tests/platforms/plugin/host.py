"""Loads two releases of a library into one host program. Each must keep its own values in a disk tier.

The argument is the directory into which Cargo has built the examples `old_plugin` and `new_plugin`.
"""

import subprocess
import sys
import tempfile
from pathlib import Path

FILE = {"darwin": "lib{}_plugin.dylib", "win32": "{}_plugin.dll"}.get(sys.platform, "lib{}_plugin.so")
CALL = "import ctypes, sys; print(ctypes.CDLL(sys.argv[1]).hydracache_plugin_price(int(sys.argv[2])))"


def price(release, net, directory):
    library = Path(sys.argv[1], FILE.format(release)).resolve()
    command = [sys.executable, "-c", CALL, str(library), str(net)]
    return int(subprocess.check_output(command, cwd=directory, timeout=120))


with tempfile.TemporaryDirectory() as directory:
    # `net` is not in the key, so the last two prices show that a restart finds the stored values.
    calls = [("old", 100), ("new", 100), ("old", 200), ("new", 200)]
    prices = [price(release, net, directory) for release, net in calls]

if prices != [116, 119, 116, 119]:
    sys.exit(f"the prices are {prices} instead of [116, 119, 116, 119]")
print("each release has its own values, and finds them after a restart")

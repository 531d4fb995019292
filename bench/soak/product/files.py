"""Measures the directory of a running node."""

import contextlib
import pathlib

SEGMENT_HEADER_BYTES = 64


def sizes_in(directory: pathlib.Path) -> dict[str, int]:
    """The bytes of all files, and among them those of the log's next segment, which a node makes ahead."""
    sizes = {"files": 0, "spare": 0}
    # The node and the faults delete files meanwhile.
    with contextlib.suppress(FileNotFoundError):
        for path in directory.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                size = path.stat().st_size
                sizes["spare"] += size if _is_spare(path) else 0
                sizes["files"] += size
    return sizes


def _is_spare(path: pathlib.Path) -> bool:
    if not path.name.startswith("segment-") or path.suffix not in (".log", ".new"):
        return False
    with path.open("rb") as file:
        return not any(file.read(2 * SEGMENT_HEADER_BYTES)[SEGMENT_HEADER_BYTES:])

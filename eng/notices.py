"""Prints the notices of the libraries in a published program. usage: notices.py PROGRAM.deps.json project.assets.json"""

import json
import re
import sys
from pathlib import Path
from xml.etree import ElementTree

NOTICE_FILE = re.compile(r"licen[cs]e|copying|notice|third.?party", re.IGNORECASE)

# Native libraries that the manifests of their packages do not name.
BUNDLED = {
    "KeraLua": "Includes Lua, copyright Lua.org, PUC-Rio, under the MIT license.",
    "LightningDB": "Includes LMDB, copyright Howard Chu, Symas Corp., under the OpenLDAP Public License 2.8.",
}


def packages_of(dependencies: Path) -> list[str]:
    """Each is NAME/VERSION."""
    libraries = json.loads(dependencies.read_bytes())["libraries"]
    foreign = [name for name, library in libraries.items() if library["type"] in ("package", "runtimepack")]
    return sorted(name.removeprefix("runtimepack.") for name in foreign)


def folder_of(package: str, caches: list[str]) -> Path:
    for cache in caches:
        if (folder := Path(cache, package.lower())).is_dir():
            return folder
    sys.exit(f"{package} is in no folder of NuGet. Publish the program first.")


def summary_of(package: str, folder: Path) -> str:
    manifest = ElementTree.parse(next(folder.glob("*.nuspec")))
    fields = {name: manifest.findtext(f".//{{*}}{name}") for name in ("authors", "copyright", "license", "licenseUrl", "projectUrl")}
    if not fields["license"] and not fields["licenseUrl"]:
        sys.exit(f"{package} names no license, so it cannot be part of a release.")
    lines = [f"{name}: {text}" for name, text in fields.items() if text]
    return "\n  ".join([package, *lines, BUNDLED.get(package.split("/")[0], "")]).rstrip()


def notices_of(dependencies: Path, assets: Path) -> str:
    caches = list(json.loads(assets.read_bytes())["packageFolders"])
    sections = ["This program includes the following libraries. The license texts that come with their packages follow the list."]
    packages_by_text: dict[str, list[str]] = {}
    for package in packages_of(dependencies):
        folder = folder_of(package, caches)
        sections.append(summary_of(package, folder))
        for file in sorted(folder.iterdir()):
            if file.is_file() and NOTICE_FILE.match(file.name):
                packages_by_text.setdefault(file.read_text(encoding="utf-8-sig", errors="replace"), []).append(package)
    sections += [f"===== {', '.join(packages)} =====\n\n{text}" for text, packages in packages_by_text.items()]
    return "\n\n".join(sections)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    sys.stdout.buffer.write(notices_of(Path(sys.argv[1]), Path(sys.argv[2])).encode())

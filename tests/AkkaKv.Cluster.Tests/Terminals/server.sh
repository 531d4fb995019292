# Runs tmux in the current directory, apart from the user's settings, until standard input ends. The argument is the root of .NET.
chmod +x bin/*
# A loaded machine must not look like a fault. The closed connections of a killed node are still noticed at once.
env -i HOME="$PWD" PATH="$PATH" DOTNET_ROOT="$1" LANG=C.UTF-8 SHELL=/bin/sh \
  AKKAKV__STORE__SEGMENTBYTES=4194304 AKKAKV__GOSSIP__ACCEPTABLEPAUSEMILLIS=30000 tmux -D -S socket -f /dev/null &
read -r _
tmux -S socket kill-server

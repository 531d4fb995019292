# Runs tmux in the current directory, apart from the user's settings, until standard input ends. The argument is the root of .NET.
chmod +x bin/*
# Member events would stage the leave of a restarted node for a moment, and so change a plan.
env -i HOME="$PWD" PATH="$PATH" DOTNET_ROOT="$1" LANG=C.UTF-8 SHELL=/bin/sh \
  AKKAKV__STORE__SEGMENTBYTES=4194304 AKKAKV__AKKA__MEMBEREVENTS=ignore tmux -D -S socket -f /dev/null &
read -r _
tmux -S socket kill-server

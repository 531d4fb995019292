# Kills a program and its processes when the input ends, which it does at any end of akkakv.
# $1 is the variable that marks these processes. The last line of the input has the program's id, or is empty once it has exited.
trap '' HUP INT QUIT TERM USR1 USR2 ALRM TSTP
echo ready
exec >/dev/null 2>&1

# A stopped process can start no further one, and keeps its children.
kill_tree() {
  kill -STOP "$1" || return 0
  children=$(cat /proc/"$1"/task/*/children || pgrep -P "$1")
  for child in $children; do kill_tree "$child"; done
  kill -KILL "$1"
}

program=
while read -r line; do program=$line; done
[ -z "$program" ] || kill_tree "$program"
grep -lF "$1" /proc/[0-9]*/environ | while IFS=/ read -r _ _ marked _; do kill_tree "$marked"; done

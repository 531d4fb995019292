# Builds the image, and runs it without a container engine. This machine's /usr, /etc and .NET replace the base image.

the_image_has_a_user_and_the_ports_of_a_node() {
  python3 "$root/.ci/deployment/registry.py" &
  eventually request http://127.0.0.1:5000/v2/
  TMPDIR=$work DOTNET_CONTAINER_INSECURE_REGISTRIES=localhost:5000 env --chdir "$root" \
    dotnet publish src/AkkaKv.Server -c Release -t:PublishContainer --no-build --disable-build-servers -m:1 \
    -p:PublishReadyToRun=false -p:MinVerSkip=true -p:PublishDir="$work/published/" \
    -p:ContainerBaseImage=localhost:5000/base:1 -p:ContainerArchiveOutputPath="$work/image.tar"
  mkdir archive image volumes
  tar -xf image.tar -C archive
  jq -e '.[0].RepoTags == ["akkakv:latest"]' archive/manifest.json
  tar -xf "archive/$(jq -r '.[0].Layers[-1]' archive/manifest.json)" -C image
  jq .config "archive/$(jq -r '.[0].Config' archive/manifest.json)" | tee image.json
  jq -e '.User == "1654" and (.ExposedPorts | keys) == ["7001/tcp", "7101/tcp", "7201/tcp"]' image.json
  ln -s usr/bin usr/lib usr/lib64 image
}

create_network() {
  echo '127.0.0.1 localhost' >hosts && mount --bind hosts /etc/hosts && mount -t tmpfs none /run &&
    ip link set lo up && ip link add pods type bridge && ip address add 10.1.0.1/24 dev pods && ip link set pods address 02:00:00:00:00:01 up
}

# Starts NAME from NAME.json, {args, env, mounts: [{source, target}]}. Each start has a new address, and HOST resolves to it.
start_container() {
  local name=$1 host=$2 number=$(($(ip netns | wc -l) + 2)) others
  ip netns add "net$number"
  ip link add "veth$number" up master pods type veth peer name eth0 netns "net$number"
  printf '%s\n' "address add 10.1.0.$number/24 dev eth0" 'link set eth0 up' 'link set lo up' | ip -netns "net$number" -batch -
  others=$(grep -v " $name$" hosts)
  printf '%s\n' "$others" "10.1.0.$number $host $name" >hosts
  rm -f "$name.exit"
  (
    set +ex
    ip netns exec "net$number" bash -euc "$(declare -f enter_container); enter_container $name" &
    echo $! >"$name.pid"
    wait $!
    echo $? >"$name.exit"
  ) >"$name.out" 2>&1 &
  disown
}

# Runs in the container's own mount namespace. Only its volumes are writable.
enter_container() {
  local user command
  user=$(jq -r .User image.json)
  mount --bind image image
  for path in usr etc etc/hosts dev proc; do mount --bind -o ro,X-mount.mkdir "/$path" "image/$path"; done
  mount --bind -o ro,X-mount.mkdir "$(dirname "$(realpath "$(command -v dotnet)")")" image/dotnet
  jq -r '.mounts[] | "\(.source) \(.target)"' "$1.json" | while read -r source target; do
    install -d -m 2770 -g "$user" "volumes/$source"
    mount --bind -o X-mount.mkdir "volumes/$source" "image$target"
  done
  mount -o remount,bind,ro image
  mapfile -t command < <(jq -rs 'add | .Env[], (.env | to_entries[] | "\(.key)=\(.value)"), .Entrypoint[], .args[]' image.json "$1.json")
  exec unshare --root image --wd "$(jq -r .WorkingDir image.json)" --setuid "$user" --setgid "$user" env -i PATH=/dotnet "${command[@]}"
}

# Prints the exit code.
stop_container() { kill "-$2" "$(<"$1.pid")" && rm "$1.pid" && eventually grep . "$1.exit"; }

kill_containers() { for file in *.pid; do stop_container "${file%.pid}" KILL; done; }

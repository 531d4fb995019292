# Installs the programs that the stages of CI need. A test without its program would be skipped, so a failed installation fails the stage.

# Each argument is PROGRAM, or PROGRAM:PACKAGE if Debian's package has another name. A file may take the place of the program.
install_from_debian() {
  local tool missing=()
  for tool; do command -v "${tool%:*}" >/dev/null || [ -f "${tool%:*}" ] || missing+=("${tool#*:}"); done
  [ "${#missing[@]}" -gt 0 ] || return 0
  (apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}") >/dev/null ||
    { echo "Could not install ${missing[*]}. Install them, or run as root."; return 1; }
}

install_from_npm() {
  local prefix=$PWD/artifacts/test-packages
  export NODE_PATH=$prefix/node_modules
  install_from_debian npm || return
  npm install --loglevel error --ignore-scripts --no-audit --no-fund --prefer-offline --prefix "$prefix" "$@" ||
    { echo "Could not install the packages for Node.js. Check npm's registry."; return 1; }
}

install_postgresql() { compgen -G '/usr/lib/postgresql/*/bin/initdb' >/dev/null || install_from_debian initdb:postgresql; }

# PowerShell is built for an earlier .NET than the machine has, and its own settings do not allow --allow-roll-forward.
install_powershell() {
  export PATH=$PATH:$PWD/artifacts/tools DOTNET_ROLL_FORWARD=Major
  command -v pwsh >/dev/null || dotnet tool install PowerShell --version 7.6.10 --tool-path artifacts/tools >/dev/null ||
    { echo "Could not install PowerShell. Check NuGet."; return 1; }
}

# strace shows and fails syncs, and libfaketime shifts clocks. The tests of the Redis and memcached protocols compare with the original
# servers, and run the clients of other languages. The dashboard runs in a browser, and the command line in real terminals and shells.
install_test_tools() {
  install_from_debian strace faketime openssl ip:iproute2 redis-server redis-benchmark:redis-tools memcached \
    memccapable:libmemcached-tools /usr/lib/python3/dist-packages/redis/__init__.py:python3-redis chromium tmux zsh fish \
    php:php-cli /usr/share/doc/php-memcached/copyright:php-memcached ruby /usr/share/doc/ruby-dalli/copyright:ruby-dalli \
    /usr/lib/python3/dist-packages/pylibmc/__init__.py:python3-pylibmc &&
    install_postgresql &&
    install_powershell &&
    install_from_npm ioredis@6 redis@6 redlock@5.0.0-beta.2 playwright-core@1.66.1 axe-core@4.14.2
}

# Job queues and other programs that were written for Redis. Only the tier Full runs them.
install_redis_programs() {
  local python=/usr/lib/python3/dist-packages
  install_from_debian "$python/celery/__init__.py:python3-celery" "$python/rq/__init__.py:python3-rq" \
    "$python/django_redis/__init__.py:python3-django-redis" "$python/channels_redis/__init__.py:python3-channels-redis" \
    sidekiq:ruby-sidekiq &&
    install_from_npm bullmq@6 bull@4 socket.io@4 socket.io-client@4 @socket.io/redis-adapter@8 rate-limiter-flexible@11 \
      ioredis5@npm:ioredis@5 &&
    install_redis_releases &&
    install_newest_redis_py
}

install_newest_redis_py() {
  local prefix=$PWD/artifacts/clients/redis-py
  export AKKAKV_SENTINEL_CLIENTS="$prefix/bin/python Redis/Scripts/sentinel.py"
  [ -x "$prefix/bin/python" ] || micromamba create --quiet --yes --prefix "$prefix" --channel conda-forge python=3.12 redis-py=7
}

# Each writes other encodings than Debian's Redis. Valkey's package has the name redis-server too.
install_redis_releases() {
  local package prefix
  export AKKAKV_REDIS_SERVERS=
  for package in redis-server=6.2 redis-server=8.6 redis-server=8.8 valkey-server=9.0 valkey-server=9.1; do
    prefix=$PWD/artifacts/servers/${package/=/-}
    [ -x "$prefix/bin/redis-server" ] || micromamba create --quiet --yes --prefix "$prefix" --channel conda-forge "$package" || return
    AKKAKV_REDIS_SERVERS+=:$prefix/bin/redis-server
  done
}

install_wine() { install_from_debian wine /usr/lib/wine/wine64:wine64; }

# OpenSSL for arm64 is only unpacked, with package lists of its own, so the machine gets no second architecture.
install_qemu() {
  local folder=$PWD/artifacts/arm64
  local apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "Dir::State::Lists=$folder/lists" -o "Dir::Cache=$folder")
  install_from_debian qemu-aarch64:qemu-user /usr/aarch64-linux-gnu/lib/libstdc++.so.6:libstdc++6-arm64-cross || return
  [ ! -d "$folder/usr" ] || return 0
  mkdir -p "$folder/lists/partial"
  (cd "$folder" && "${apt[@]}" update && "${apt[@]}" download libssl3:arm64 && dpkg-deb --extract libssl3_*.deb .)
}

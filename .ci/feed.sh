# Shared by the checks that install the packages outside of the checkout.
# shellcheck source=checks.sh
source "$(dirname "$0")/checks.sh"

kept_feed=$root/artifacts/feed
pack_arguments=(--no-build)

# The first of 300 unused ports, below the range that the system assigns.
free_ports() {
  local first=$((10000 + RANDOM % 60 * 300)) port
  for ((port = first; port < first + 300; port++)); do
    if { : <>"/dev/tcp/127.0.0.1/$port"; } 2>/dev/null; then free_ports; return; fi
  done
  echo "$first"
}

# AkkaKv's packages come only from the new feed. Others are read from the machine's cache or sources. Only $work is written.
isolate_nuget() {
  local cache others
  cache=$(dotnet nuget locals global-packages --list | sed 's/^global-packages: //')
  others=$(dotnet nuget list source |
    sed -n 's|^ *[0-9]*\. *\(.*\) \[Enabled\]$|<packageSource key="\1"><package pattern="*" /></packageSource>|p')
  mkdir cached
  find "$cache" -mindepth 1 -maxdepth 1 -not -name 'akkakv*' -exec ln -s -t cached {} +
  export NUGET_PACKAGES=$work/packages NUGET_FALLBACK_PACKAGES=$work/cached NUGET_HTTP_CACHE_PATH=$work/http
  cp "$root/global.json" .
  echo "<configuration><packageSources><add key='packed' value='feed' /></packageSources><packageSourceMapping>$others
    <packageSource key='packed'><package pattern='AkkaKv.*' /></packageSource></packageSourceMapping></configuration>" >nuget.config
}

# For the commands that keep their state in the user's home directory.
as_new_user() { DOTNET_CLI_HOME=$work/user DOTNET_ADD_GLOBAL_TOOLS_TO_PATH=0 DOTNET_GENERATE_ASPNET_CERTIFICATE=0 dotnet "$@"; }

build() { dotnet build "$1" --output "$1/out" -p:TreatWarningsAsErrors=true -p:RunAnalyzers=false -p:NuGetAudit=false; }

the_solution_packs() {
  rm -rf "$kept_feed"
  (cd "$root" && dotnet pack AkkaKv.sln -c Release --output "$work/packed" "${pack_arguments[@]}")
  mkdir -p "$root/artifacts"
  mv packed "$kept_feed"
}

use_feed() {
  cp -r "$kept_feed" feed
  version=$(basename feed/AkkaKv.Api.*.nupkg .nupkg | sed 's/^AkkaKv.Api.//')
  isolate_nuget
}

the_tools_install() {
  for tool in AkkaKv.Server AkkaKv.Cli; do as_new_user tool install "$tool" --prerelease --tool-path tools; done
  [[ $(tools/akkakv-server --version) == *"$version"* ]]
}

the_template_builds() {
  as_new_user new install "feed/AkkaKv.Templates.$version.nupkg"
  as_new_user new akkakv-web --output Shop --no-update-check
  build Shop
}

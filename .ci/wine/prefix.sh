# Gives Wine a directory of its own in the checkout, so that the checks touch no other programs of the user.
export WINEPREFIX=${root:?}/artifacts/wine/prefix WINEDEBUG=-all LC_ALL=C.UTF-8 DOTNET_EnableWriteXorExecute=0
export WINEDLLOVERRIDES=winedbg.exe=

# The garbage collector stops threads by calls that Wine 8 has only in part. One core and the older registers avoid depending on the rest.
# shellcheck disable=SC2034 # The scripts that source this file use it.
under_wine=(env DOTNET_EnableAVX512=0 DOTNET_PROCESSOR_COUNT=2 taskset -c "$(taskset -cp $$ | grep -o '[0-9]*$')" wine)

# Without the overrides, Wine would download Mono and Gecko.
wine_starts() {
  [ ! -f "$WINEPREFIX/prepared" ] || return 0
  mkdir -p "$WINEPREFIX"
  WINEDLLOVERRIDES='mscoree=;mshtml=' wine wineboot -i
  wine winecfg -v win10
  touch "$WINEPREFIX/prepared"
}

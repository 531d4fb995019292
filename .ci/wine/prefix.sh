# Gives Wine a directory of its own in the checkout, so that the checks touch no other programs of the user.
export WINEPREFIX=${root:?}/artifacts/wine/prefix WINEDEBUG=-all LC_ALL=C.UTF-8 DOTNET_EnableWriteXorExecute=0
export WINEDLLOVERRIDES=winedbg.exe=

# Without the overrides, Wine would download Mono and Gecko.
wine_starts() {
  [ ! -f "$WINEPREFIX/prepared" ] || return 0
  mkdir -p "$WINEPREFIX"
  WINEDLLOVERRIDES='mscoree=;mshtml=' wine wineboot -i
  wine winecfg -v win10
  touch "$WINEPREFIX/prepared"
}

#compdef akkakv
# In ~/.zshrc, after compinit: source <(akkakv completion zsh)
_akkakv() {
  local -a lines
  lines=(${(f)"$(AKKAKV_COMPLETE="${words[1,CURRENT-1]} $PREFIX" akkakv complete 2>/dev/null </dev/null)"})
  if [[ $lines[1] == :files ]]; then
    compset -P '--*='
    _files
  else
    lines=("${(@)${(@)lines%$'\t'}/$'\t'/:}")
    _describe akkakv lines
  fi
}
if [[ $funcstack[1] == _akkakv ]]; then _akkakv "$@"; else compdef _akkakv akkakv; fi

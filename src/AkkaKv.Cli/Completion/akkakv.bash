# In ~/.bashrc: source <(akkakv completion bash)
_akkakv() {
  local line
  COMPREPLY=()
  while IFS= read -r line; do
    if [[ $line == :files ]]; then
      compopt -o default
    else
      line=${line%%$'\t'*}
      # Bash replaces only the part after the = of --option=value.
      [[ $2 == *=* ]] || line=${line#*=}
      COMPREPLY+=("$line")
    fi
  done < <(AKKAKV_COMPLETE=${COMP_LINE:0:COMP_POINT} akkakv complete 2>/dev/null </dev/null)
}
complete -F _akkakv akkakv

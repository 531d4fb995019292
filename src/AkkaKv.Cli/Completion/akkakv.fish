# In ~/.config/fish/config.fish: akkakv completion fish | source
function __akkakv_complete
    set -lx AKKAKV_COMPLETE (commandline -cp | string join ' ')
    set -l lines (akkakv complete 2>/dev/null </dev/null)
    if test "$lines[1]" = :files
        # An unknown command has the shell's own completion of files.
        complete -C "__akkakv_files "(commandline -ct | string collect -a)
    else
        string join \n -- $lines
    end
end
complete -c akkakv -f -a '(__akkakv_complete)'

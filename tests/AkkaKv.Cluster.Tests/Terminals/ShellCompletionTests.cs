using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Terminals;

/// <summary>Presses Tab in each shell, after loading the script as its comment says.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ShellCompletionTests
{
    [ToolFact("tmux -V")]
    public Task Bash_completes() => CompleteAsync("source <(akkakv completion bash); PS1='$ '", "bash --rcfile profile", "profile");

    [ToolFact("tmux -V && command -v zsh")]
    public Task Zsh_completes() =>
        CompleteAsync("autoload -U compinit; compinit -uD; source <(akkakv completion zsh); PS1='$ '", "zsh -d", ".zshrc");

    [ToolFact("tmux -V && command -v fish")]
    public Task Fish_completes() => CompleteAsync(
        "akkakv completion fish | source; set fish_autosuggestion_enabled 0; function fish_prompt; echo '$ '; end",
        "fish -C 'source profile'",
        "profile");

    [ToolFact("tmux -V && command -v pwsh")]
    public Task PowerShell_completes() => CompleteAsync(
        "akkakv completion pwsh | Out-String | Invoke-Expression; function prompt { '$ ' }",
        "DOTNET_ROLL_FORWARD=Major POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off pwsh -NoLogo -NoProfile -NoExit -Command '. ./profile.ps1'",
        "profile.ps1");

    private static Task CompleteAsync(string setup, string shell, string file) => Tmux.RunAsync(async tmux =>
    {
        File.WriteAllText(tmux.Work.Of(file), setup + "\n");
        File.WriteAllText(tmux.Work.Of("trust.crt"), "");
        TmuxPane pane = await tmux.OpenAsync("shell", shell);
        (string Keys, string Line)[] steps =
        [
            ("akkakv clus", "akkakv cluster"), (" -e http://a:1 comm", ":1 commit"), (" --wa", "commit +--wait"),
            (" --output=j", "--wait +--output=json"), (" --ca tru", @"--ca (\./)?trust\.crt"),
        ];

        foreach ((string keys, string line) in steps)
        {
            await pane.TypeAsync(keys + "\t");
            await pane.WaitForAsync(line + "$");
        }
    });
}

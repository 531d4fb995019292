using System.CommandLine;

namespace AkkaKv.Cli.Export;

/// <summary>The nodes that a backup or a restore leaves out.</summary>
internal sealed class WithoutOption : Option<string[]>
{
    public WithoutOption()
        : base("--without")
    {
        Description = "Leave out a node that is down or damaged; repeatable. Writes that only these nodes have are missed.";
        HelpName = "NODE";
    }
}

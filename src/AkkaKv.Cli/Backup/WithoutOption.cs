using System.CommandLine;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Backup;

/// <summary>The nodes that a backup or a restore leaves out.</summary>
internal sealed class WithoutOption : Option<string[]>
{
    public WithoutOption()
        : base("--without")
    {
        Description = "Leave out a node that is down or damaged; repeatable. Writes that only these nodes have are missed.";
        HelpName = "NODE";
    }

    /// <exception cref="UsageException">A name is unknown, or no node is left.</exception>
    public IReadOnlyList<string> Read(ParseResult parse, IReadOnlyList<string> nodes)
    {
        string[] without = parse.GetValue(this) ?? [];
        if (without.FirstOrDefault(name => !nodes.Contains(name)) is { } unknown)
            throw new UsageException($"--without must be one of {string.Join(", ", nodes)}; found '{unknown}'");
        return nodes.All(without.Contains) ? throw new UsageException("--without leaves no node") : without;
    }
}

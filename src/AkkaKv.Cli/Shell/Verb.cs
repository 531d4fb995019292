using System.CommandLine;

namespace AkkaKv.Cli.Shell;

/// <summary>A command with an action. Its initializer lists its arguments and options, in the order of the help.</summary>
internal sealed class Verb : Command
{
    public Verb(string name, string description, Func<ParseResult, CancellationToken, Task<int>> run)
        : base(name, description) => SetAction(run);

    public Verb(string name, string description, Func<ParseResult, int> run)
        : base(name, description) => SetAction(run);

    public Verb(string name, string description, Func<ParseResult, CancellationToken, int> run)
        : this(name, description, (parse, cancellation) => Task.FromResult(run(parse, cancellation)))
    {
    }

    /// <summary>The exit code is 0 unless the action throws.</summary>
    public Verb(string name, string description, Action<ParseResult> run)
        : base(name, description) => SetAction(run);

    /// <summary>Adds a group of arguments and options.</summary>
    public void Add(Symbol[] group)
    {
        foreach (Symbol symbol in group)
        {
            if (symbol is Option option)
                Add(option);
            else
                Add((Argument)symbol);
        }
    }
}

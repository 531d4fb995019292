using System.CommandLine;
using System.Globalization;
using AkkaKv.Arguments;

namespace AkkaKv.Simulation.Running;

/// <summary>The command line of the simulator: a sweep over seeds, or one of the commands that measure.</summary>
internal static class CommandLine
{
    private const string Description =
        "Breaks clusters on purpose and checks whether they keep their promises. Exit codes: 0 every promise held, 1 one did not, 2 usage.";

    /// <summary>Runs what the arguments ask for.</summary>
    /// <param name="arguments">The program's arguments.</param>
    /// <param name="sweep">Runs or replays seeds; returns the exit code.</param>
    /// <param name="commands">The commands beside the sweep.</param>
    /// <exception cref="UsageException">The arguments can't be used.</exception>
    public static int Run(IReadOnlyList<string> arguments, Func<SweepOptions, int> sweep, params IReadOnlyList<Command> commands)
    {
        RootCommand root = Root(new SweepArguments(), sweep);
        foreach (Command command in commands)
            root.Subcommands.Add(command);
        return Parsed(root, arguments).Invoke(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
    }

    /// <summary>Reads the options of a sweep.</summary>
    /// <exception cref="UsageException">The arguments can't be used.</exception>
    public static SweepOptions Parse(IReadOnlyList<string> arguments)
    {
        var options = new SweepArguments();
        return options.Read(Parsed(Root(options, static _ => 0), arguments));
    }

    /// <summary>Reads whole numbers that are separated by commas; null for any other text.</summary>
    public static int[]? NumbersOf(string text)
    {
        int[] numbers = Array.ConvertAll(
            text.Split(','), static part => int.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out int one) ? one : -1);
        return numbers.Contains(-1) ? null : numbers;
    }

    private static ParseResult Parsed(RootCommand root, IReadOnlyList<string> arguments)
    {
        (ParseResult parse, IReadOnlyList<string> errors) = ArgumentParser.Parse(root, arguments);
        return errors.Count == 0 ? parse : throw new UsageException(string.Join('\n', errors));
    }

    private static RootCommand Root(SweepArguments options, Func<SweepOptions, int> sweep)
    {
        var root = new RootCommand(Description);
        options.AddTo(root);
        root.SetAction(parse => sweep(options.Read(parse)));
        return root;
    }
}

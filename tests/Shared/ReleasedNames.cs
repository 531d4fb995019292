using System.CommandLine;
using System.CommandLine.Completions;
using AkkaKv.Architecture.Tests;

namespace AkkaKv.Tests.Shared;

/// <summary>The lists in tests/Released: a release adds its names with <c>AKKAKV_RECORD_RELEASE=1</c>.</summary>
internal static class ReleasedNames
{
    public static string[] Of(string list) => File.ReadAllLines(PathOf(list));

    public static void MustRemain(string list, IEnumerable<string> current)
    {
        string[] found = [.. current];
        if (Environment.GetEnvironmentVariable("AKKAKV_RECORD_RELEASE") == "1")
            File.WriteAllLines(PathOf(list), Of(list).Union(found).Order(StringComparer.Ordinal));
        Of(list).ShouldNotBeEmpty();
        Of(list).Except(found).ShouldBeEmpty($"Users rely on these lines of tests/Released/{list}.txt. Keep them, or give the upgrade step in the changelog.");
    }

    /// <summary>Commands, arguments, options, their aliases and their fixed choices.</summary>
    public static IEnumerable<string> SyntaxOf(Command command, string path)
    {
        var lines = new List<string> { $"{path} requires [{string.Join(' ', RequiredOf(command))}]" };
        lines.AddRange(command.Arguments.Select((_, index) => $"{path} argument {index + 1}"));
        foreach (Option option in command.Options)
        {
            string value = option.Arity.MinimumNumberOfValues == 0 && option.Arity.MaximumNumberOfValues <= 1 ? "" : " VALUE";
            lines.AddRange(option.Aliases.Append(option.Name).Select(name => $"{path} {name}{value}"));
            if (option.ValueType == typeof(string))
                lines.AddRange(option.GetCompletions(CompletionContext.Empty).Select(choice => $"{path} {option.Name}={choice.Label}"));
        }

        return lines.Concat(command.Subcommands
            .SelectMany(child => child.Aliases.Append(child.Name).SelectMany(name => SyntaxOf(child, $"{path} {name}"))));
    }

    private static IEnumerable<string> RequiredOf(Command command) => command.Arguments
        .Where(argument => argument.Arity.MinimumNumberOfValues > 0).Select(_ => "ARGUMENT")
        .Concat(command.Options.Where(option => option.Required).Select(option => option.Name));

    private static string PathOf(string list) => Path.Combine(SourceTree.Root, "tests", "Released", list + ".txt");
}

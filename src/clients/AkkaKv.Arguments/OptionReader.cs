using System.CommandLine;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Arguments;

/// <summary>
/// Reads the options among the arguments before the library parses them. The library would take an option that it does not know as a
/// value, the next option as the value of one without any, and the next argument as the value of <c>--name=</c>.
/// </summary>
internal sealed class OptionReader(RootCommand root, IEnumerable<string> otherOptions)
{
    private const string EndOfOptions = "--";

    private readonly List<Command> _path = [root];
    private readonly HashSet<Option> _given = [];
    private readonly List<string> _accepted = [];
    private readonly List<string> _errors = [];

    /// <summary>The arguments that were understood, in the form that the library reads in only one way.</summary>
    public IReadOnlyList<string> Accepted => _accepted;

    /// <summary>The errors of the others.</summary>
    public IReadOnlyList<string> Errors => _errors;

    public void Read(IReadOnlyList<string> arguments)
    {
        int at = 0;
        while (at < arguments.Count && arguments[at] != EndOfOptions)
        {
            string argument = arguments[at++];
            if (!IsOption(argument))
            {
                Enter(argument);
                AddIntact(argument);
                continue;
            }

            string[] parts = argument.Split('=', 2);
            string? next = at < arguments.Count && arguments[at] != EndOfOptions ? arguments[at] : null;
            if (Find(parts[0]) is { } option)
                at += Add(option, parts, next);
            else
                at += AddUnknown(parts, next);
        }

        foreach (string rest in arguments.Skip(at))
            AddIntact(rest);
    }

    private static bool IsOption(string argument) => argument.Length > 1 && argument[0] == '-';

    private void Enter(string word)
    {
        if (_path[^1].Subcommands.FirstOrDefault(child => child.Name == word) is { } command)
            _path.Add(command);
    }

    /// <returns>How many further arguments belong to the option.</returns>
    private int Add(Option option, string[] parts, string? next)
    {
        bool isSwitch = option.Arity.MaximumNumberOfValues == 0;
        bool isApart = !isSwitch && parts.Length == 1 && next is not null && !IsOption(next);
        if (!_given.Add(option) && option.Arity.MaximumNumberOfValues <= 1)
            _errors.Add($"{parts[0]} is given more than once. Remove all but one.");
        else if (isSwitch)
            AddSwitch(parts);
        else if (isApart || parts.Length > 1)
            AddValue(parts[0], isApart ? next! : parts[1]);
        else
            return AddMissing(parts[0], next);
        return isApart ? 1 : 0;
    }

    private void AddSwitch(string[] parts)
    {
        if (parts.Length > 1)
            _errors.Add($"{parts[0]} takes no value; found \"{parts[1]}\". To switch it off, leave it out.");
        else
            _accepted.Add(parts[0]);
    }

    // An argument that begins with a dash and is not an option is most likely the value.
    private int AddMissing(string name, string? next)
    {
        bool isValue = next is not null && Find(next.Split('=', 2)[0]) is null;
        _errors.Add(isValue
            ? $"{name} must be followed by a value; found \"{next}\", which begins with a dash. Write {name}={next}."
            : ArgumentErrors.ValueMissing(name));
        return isValue ? 1 : 0;
    }

    private void AddValue(string name, string value)
    {
        if (!IsIntact(value))
            return;

        // The library would take the next argument as the value of "--name=".
        if (value.Length == 0)
            _accepted.AddRange([name, value]);
        else
            _accepted.Add($"{name}={value}");
    }

    // A word behind an unknown option is most likely its value.
    private int AddUnknown(string[] parts, string? next)
    {
        _errors.Add($"{parts[0]} is not an option.{Advice(parts[0])}");
        return parts.Length == 1 && next is not null && !IsOption(next) && _path[^1].Subcommands.All(child => child.Name != next) ? 1 : 0;
    }

    private string Advice(string name)
    {
        bool isLong = name.StartsWith("--", StringComparison.Ordinal);
        if (isLong && NearestName.Of(name, [.. Known().SelectMany(NamesOf).Where(IsLong), .. otherOptions]) is { } nearest)
            return $" Did you mean {nearest}?";
        bool isGlued = !isLong && name.Length > 2 && Find(name[..2]) is { Arity.MaximumNumberOfValues: > 0 };
        string advice = isGlued ? $" Write {name[..2]} {name[2..]}." : " See --help.";
        return _path[^1].Arguments.Count == 0 ? advice : $"{advice} An argument that begins with a dash must follow {EndOfOptions}.";
    }

    private Option? Find(string name) => Known().FirstOrDefault(option => NamesOf(option).Contains(name));

    private IEnumerable<Option> Known() => _path.SelectMany(command =>
        command.Options.Where(option => command == _path[^1] || option.Recursive));

    private static IEnumerable<string> NamesOf(Option option) => option.Aliases.Prepend(option.Name);

    private static bool IsLong(string name) => name.StartsWith("--", StringComparison.Ordinal);

    private void AddIntact(string argument)
    {
        if (IsIntact(argument))
            _accepted.Add(argument);
    }

    private bool IsIntact(string argument)
    {
        bool isIntact = StrictText.IsIntact(argument);
        if (!isIntact)
            _errors.Add($"An argument must be {StrictText.Required}; found \"{argument}\", whose \"\uFFFD\" replaces other bytes.");
        return isIntact;
    }
}

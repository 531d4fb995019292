using System.CommandLine;
using System.CommandLine.Parsing;

namespace AkkaKv.Cli.Completion;

/// <summary>The place at which an unfinished command line ends. The library's completion does not tell which value is next.</summary>
internal sealed class CursorPosition
{
    private readonly List<Command> _path;
    private Option? _option;
    private int _values;
    private bool _isAfterOptions;

    public CursorPosition(Command root, string line)
    {
        _path = [root];

        // The letter keeps the last word when it is empty. The library drops a word whose quote is not closed.
        string text = line.Replace('\'', '"') + "x";
        string[] parts = [.. CommandLineParser.SplitCommandLine(text.AsSpan().Count('"') % 2 == 0 ? text : text + '"')];
        Before = [.. parts.Skip(1).SkipLast(1).Where(static part => part != "\\")];
        Word = parts is [.., [.. var last, _]] ? last : "";
        foreach (string part in Before)
            Pass(part);
        if (Word.Split('=', 2) is [var name, var value] && Find(name) is { } option)
            (_option, Prefix, Word) = (option, name + "=", value);
    }

    /// <summary>The finished arguments, without the program.</summary>
    public IReadOnlyList<string> Before { get; }

    /// <summary>The option and its equals sign if they precede <see cref="Word"/>; otherwise empty.</summary>
    public string Prefix { get; } = "";

    public string Word { get; }

    /// <summary>The option or the argument whose value the word is; null when it is a command or an option.</summary>
    public Symbol? ValueOf => (Symbol?)_option ?? (IsOption(Word) ? null : _path[^1].Arguments.ElementAtOrDefault(_values));

    /// <summary>The commands or options that may come here.</summary>
    public IEnumerable<Symbol> Names => IsOption(Word) || _path[^1].Subcommands.Count == 0 ? Options : _path[^1].Subcommands;

    private IEnumerable<Option> Options => _isAfterOptions
        ? []
        : _path.SelectMany(command => command.Options.Where(option => option.Recursive || command == _path[^1]));

    private bool IsOption(string word) => !_isAfterOptions && word.StartsWith('-');

    private Option? Find(string name) => Options.FirstOrDefault(option => option.Name == name || option.Aliases.Contains(name));

    private void Pass(string word)
    {
        if (_option is not null)
            _option = null;
        else if (word == "--")
            _isAfterOptions = true;
        else if (IsOption(word) && word != "-")
            _option = Find(word) is { Arity.MaximumNumberOfValues: > 0 } option ? option : null;
        else if (_path[^1].Subcommands.FirstOrDefault(child => child.Name == word) is { } command)
            _path.Add(command);
        else
            _values++;
    }
}

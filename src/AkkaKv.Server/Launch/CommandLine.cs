using System.CommandLine;
using System.CommandLine.Help;
using AkkaKv.Api;
using AkkaKv.Arguments;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Launch;

/// <summary>The commands of the program.</summary>
public enum CommandKind
{
    Run,
    ConfigShow,
    Help,
    Version,
}

/// <summary>The parsed command line of the server.</summary>
internal sealed class CommandLine
{
    private readonly ServerCommand _command = new();
    private readonly ParseResult _parse;
    private readonly List<SettingValue> _settings = [];
    private readonly List<string> _shared = [];
    private readonly Dictionary<string, string> _secrets = new(StringComparer.Ordinal);
    private readonly List<string> _errors;

    private CommandLine(IReadOnlyList<string> arguments)
    {
        (_parse, IReadOnlyList<string> errors) = ArgumentParser.Parse(
            _command.Root,
            SettingArguments.Expand(arguments),
            SettingsCatalog.All.Where(known => !known.Open).Select(known => "--" + known.Name));
        Kind = KindOf(_parse);
        _errors = [.. errors];
        ReadSettings();
        RequireOneMode();
    }

    public CommandKind Kind { get; }

    /// <summary>The settings that options give.</summary>
    public IReadOnlyList<SettingValue> Settings => _settings;

    /// <summary>The options that every node of a local cluster gets unchanged.</summary>
    public IReadOnlyList<string> Shared => _shared;

    /// <summary>The options with secrets, as variables for those nodes. All users of a machine can read a process's arguments.</summary>
    public IReadOnlyDictionary<string, string> SharedSecrets => _secrets;

    /// <summary>The errors of the arguments.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>The configuration file of the option; null for none.</summary>
    public string? ConfigFile => Value(_command.Config, null);

    /// <summary>The number of nodes of the local cluster.</summary>
    public int Nodes => !_parse.IsGiven(_command.Nodes) && DatacenterLayout.Of(Value(_command.Datacenters, null)) is { } layout
        ? layout.N
        : (int)Value(_command.Nodes, 3);

    /// <summary>The HTTP port of the first node; the others follow.</summary>
    public int HttpPort => (int)Value(_command.HttpPort, 7001);

    /// <summary>The peer port of the first node; the others follow.</summary>
    public int PeerPort => (int)Value(_command.PeerPort, 7101);

    /// <summary>The Redis port of the first node; the others follow. 0 for none.</summary>
    public int RedisPort => (int)Value(_command.RedisPort, 0);

    /// <summary>The Sentinel port of the first node; the others follow. 0 for none.</summary>
    public int SentinelPort => (int)Value(_command.SentinelPort, 0);

    /// <summary>The memcached port of the first node; the others follow. 0 for none.</summary>
    public int MemcachedPort => (int)Value(_command.MemcachedPort, 0);

    /// <summary>Whether the launcher restarts a node that has ended.</summary>
    public bool Restart => Value(_command.Restart, false);

    /// <summary>Whether the process ends when its standard input ends. The launcher stops its nodes in this way.</summary>
    public bool ExitWithParent => Value(_command.ExitWithParent, false);

    /// <summary>Whether <c>config show</c> leaves out the settings that have their defaults.</summary>
    internal bool ShowsChanged => Value(_command.Changed, false);

    /// <summary>Parses the arguments. Never throws; see <see cref="Errors"/>.</summary>
    public static CommandLine Parse(IReadOnlyList<string> arguments) => new(arguments);

    /// <summary>The text of <c>--help</c>.</summary>
    public string Help()
    {
        using var text = new StringWriter();
        _parse.Invoke(new InvocationConfiguration { Output = text });
        return text.ToString();
    }

    private CommandKind KindOf(ParseResult parse)
    {
        if (parse.Action is HelpAction)
            return CommandKind.Help;
        if (_command.Root.Options.OfType<VersionOption>().Any(parse.IsGiven))
            return CommandKind.Version;
        return _command.IsShow(parse) ? CommandKind.ConfigShow : CommandKind.Run;
    }

    private void ReadSettings()
    {
        Read(_command.Node, "Node:Name");
        Read(_command.Data, "Node:DataDirectory");
        Read(_command.Certs, TlsSettings.DirectoryName);
        Read(_command.Join, "Node:Join");
        Read(_command.Insecure, SecuritySettings.Insecure);
        Read(_command.Bootstrap, "Node:Bootstrap");
        Read(_command.LeaveOnStop, "Node:LeaveOnStop");
        Read(_command.RepairDamaged, "Store:RepairDamaged");
        if (Value(_command.Datacenters, null) is { } datacenters)
            ReadSetting($"{DatacenterSettings.LayoutName}={datacenters}");
        string[] members = Value(_command.Member, null) ?? [];
        for (int i = 0; i < members.Length; i++)
            ReadMember(members[i], i);
        foreach (string setting in Value(_command.Set, null) ?? [])
            ReadSetting(setting);
    }

    private void Read(Option<string?> option, string setting)
    {
        if (Value(option, null) is { } value)
            Set(setting, value, option.Name);
    }

    private void Read(Option<bool> option, string setting)
    {
        if (Value(option, false))
            Set(setting, "true", option.Name);
    }

    private void ReadMember(string text, int index)
    {
        foreach (string part in text.Split(',', StringSplitOptions.RemoveEmptyEntries))
        {
            int equals = part.IndexOf('=', StringComparison.Ordinal);
            if (equals <= 0)
            {
                _errors.Add($"--member must be name=…,endpoint=HOST:PORT[,http=URL][,zone=…][,weight=…]; found \"{part}\" in it.");
                return;
            }

            Set($"{SettingsCatalog.MembersPrefix}{index}:{part[..equals]}", part[(equals + 1)..], _command.Member.Name);
        }
    }

    private void ReadSetting(string text)
    {
        int equals = text.IndexOf('=', StringComparison.Ordinal);
        if (equals < 0)
        {
            _errors.Add(ArgumentErrors.ValueMissing("--" + text));
            return;
        }

        (string name, string value) = (text[..equals], text[(equals + 1)..]);
        Set(name, value, "--" + name);

        // Each node of a local cluster has a directory of its own below this one.
        if (!name.Equals("Node:DataDirectory", StringComparison.OrdinalIgnoreCase))
            Share(name, value);
    }

    private void Share(string name, string value)
    {
        string variable = SettingsSources.EnvironmentPrefix + name.Replace(":", "__", StringComparison.Ordinal).ToUpperInvariant();
        bool isSecret = SettingsCatalog.Find(name)?.Definition.Secret == true ? !SecretFile.IsPath(value) : UrlSecrets.Hide(value) != value;
        if (!isSecret)
        {
            _shared.Add($"--{name}={value}");
            return;
        }

        // The last flag counts, but an earlier one would override the variable.
        _shared.RemoveAll(flag => flag.StartsWith($"--{name}=", StringComparison.OrdinalIgnoreCase));
        _secrets[variable] = value;
    }

    private void RequireOneMode()
    {
        Option[] launcher =
            [_command.Nodes, _command.HttpPort, _command.PeerPort, _command.RedisPort, _command.MemcachedPort, _command.Restart,
                _command.SentinelPort];
        string given = string.Join(", ", launcher.Where(_parse.IsGiven).Select(option => option.Name));
        if (given.Length > 0 && _settings.Exists(setting => setting.Name == "Node:Name"))
            _errors.Add($"{given} are options of a local cluster, but --node starts a single node. Remove one of them.");
    }

    private void Set(string name, string value, string option) =>
        _settings.Add(new SettingValue(name, value, new SettingOrigin(SettingSource.Flag, option)));

    private T Value<T>(Option<T> option, T otherwise) =>
        ArgumentErrors.IsFaulty(_parse, option) ? otherwise : _parse.GetValue(option)!;
}

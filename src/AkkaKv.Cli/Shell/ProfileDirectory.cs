using AkkaKv.Api.Spelling;
using AkkaKv.Security;

namespace AkkaKv.Cli.Shell;

/// <summary>The user's profiles, and the one that <c>akkakv profile use</c> has selected.</summary>
internal sealed class ProfileDirectory(Terminal terminal)
{
    public const string DefaultName = "default";
    public const int NameCharsMax = 64;

    private const string Variable = "AKKAKV_CONFIG_DIR";
    private const string SelectionFile = "selected";

    private readonly string? _path = terminal.Variable(Variable) ?? terminal.ConfigDirectory;

    public static UsageException Missing() => new($"this user has no directory for profiles. Set {Variable}");

    public static bool IsName(string name) =>
        name.Length is > 0 and <= NameCharsMax && name.All(static one => char.IsAsciiLetterOrDigit(one) || one is '-' or '_');

    /// <returns>Null when the user has no such directory.</returns>
    public string? PathOf(string file) => _path is null ? null : Path.Combine(_path, file);

    public IEnumerable<string> Names() => (Directory.Exists(_path) ? Directory.GetFiles(_path, "*.json") : [])
        .Select(static file => Path.GetFileNameWithoutExtension(file)).Where(IsName).Order(StringComparer.Ordinal);

    public string Selected() =>
        PathOf(SelectionFile) is { } file && File.Exists(file) ? SmallFile.Read(file, SmallFile.Text).Trim() : DefaultName;

    public void Select(string name) => PrivateFile.Write(PathOf(SelectionFile) ?? throw Missing(), name + "\n");
}

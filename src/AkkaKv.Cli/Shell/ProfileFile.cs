using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Spelling;
using AkkaKv.Security;

namespace AkkaKv.Cli.Shell;

/// <summary>The file of a named <see cref="Profile"/>, which only its owner may read or write.</summary>
internal sealed class ProfileFile
{
    private const UnixFileMode Shared = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.OtherRead | UnixFileMode.OtherWrite;

    private readonly string? _path;

    public ProfileFile(Terminal terminal, string name)
    {
        if (!ProfileDirectory.IsName(name))
            throw new UsageException($"a profile's name must be 1 to {ProfileDirectory.NameCharsMax} of a-z A-Z 0-9 _ -; found '{name}'");
        Name = name;
        _path = new ProfileDirectory(terminal).PathOf(name + ".json");
    }

    public string Name { get; }

    public string Location => _path ?? throw ProfileDirectory.Missing();

    /// <returns>Null when there is no such profile.</returns>
    public Profile? Read()
    {
        if (!File.Exists(_path))
            return null;
        using FileStream file = File.OpenRead(_path);
        if (!OperatingSystem.IsWindows() && (File.GetUnixFileMode(file.SafeFileHandle) & Shared) != UnixFileMode.None)
            throw new UsageException($"other users can read or change {_path}. Run 'chmod 600' on it, and replace its token");
        try
        {
            Profile? profile = JsonSerializer.Deserialize(SmallFile.Text(file), ProfileJson.Default.Profile);
            return profile?.Endpoints is [_, ..] urls && urls.All(static url => url is { IsAbsoluteUri: true }) ? profile : throw Invalid();
        }
        catch (JsonException)
        {
            // Its message may quote the token.
            throw Invalid();
        }
    }

    /// <summary>Throws if <see cref="Write"/> would fail now.</summary>
    public void CheckWritable()
    {
        if (Directory.Exists(Location))
            throw Invalid();
        string probe = Location + ".probe";
        PrivateFile.Write(probe, "{}");
        File.Delete(probe);
    }

    public void Write(Profile profile) =>
        PrivateFile.Write(Location, JsonSerializer.Serialize(profile, ProfileJson.Default.Profile) + "\n");

    private UsageException Invalid() => new($"{_path} is not a profile. Delete it, and run 'akkakv login'");
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, WriteIndented = true, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow, AllowDuplicateProperties = false)]
[JsonSerializable(typeof(Profile))]
internal sealed partial class ProfileJson : JsonSerializerContext;

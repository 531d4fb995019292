using Akka.Configuration;

namespace AkkaKv.Persistence;

/// <summary>Two settings of a program that name different places for the same actors' events.</summary>
/// <param name="Used">The bucket that takes effect.</param>
/// <param name="Ignored">The other bucket; null for a plugin of another store.</param>
/// <param name="Text">The cause and the remedy.</param>
internal sealed record Ambiguity(string Used, string? Ignored, string Text)
{
    // For each call of WithAkkaKvPersistence: its bucket, and the default journals that it has displaced.
    private const string Section = "akka.persistence.akkakv-hosting";
    private const string Journals = "akka.persistence.journal";

    /// <summary>Records what a call is about to override.</summary>
    public static Config NoteOf(AkkaKvPersistenceOptions options, Config own, Config earlier)
    {
        string id = $"{Journals}.{options.Identifier}";
        IEnumerable<string> displaced =
            options.IsDefaultPlugin ? ValuesOf(earlier, $"{Journals}.plugin").Except([id, $"{Journals}.inmem", ""]) : [];
        return ConfigurationFactory.ParseString($$"""
            {{Section}}.{{options.Identifier}} {
              bucket = "{{own.GetString($"{id}.bucket")}}"
              displaced = [{{string.Join(", ", displaced.Select(static plugin => $"\"\"\"{plugin}\"\"\""))}}]
            }
            """);
    }

    public static IEnumerable<Ambiguity> AllIn(Config config) => (config.GetConfig(Section) ?? Config.Empty).AsEnumerable()
        .SelectMany(call => OfBuckets(config, call.Key).Concat(OfDefaults(config, call.Key)));

    // HOCON that takes precedence over the call is the program's choice.
    private static IEnumerable<Ambiguity> OfBuckets(Config config, string identifier) =>
        from path in (string[])[$"{Journals}.{identifier}.bucket", $"akka.persistence.snapshot-store.{identifier}.bucket"]
        let used = config.GetString(path)
        where used == config.GetString($"{Section}.{identifier}.bucket")
        from ignored in ValuesOf(config, path).Except([used])
        select new Ambiguity(used, ignored, $"HOCON sets {path} to {ignored}, but WithAkkaKvPersistence overrides that with {used}. "
            + "Remove that HOCON, and set the option Bucket to the one with your events.");

    private static IEnumerable<Ambiguity> OfDefaults(Config config, string identifier) =>
        from other in config.GetStringList($"{Section}.{identifier}.displaced", [])
        let id = $"{Journals}.{identifier}"
        where id == config.GetString($"{Journals}.plugin")
        let isOurs = config.GetString($"{other}.class") == config.GetString($"{id}.class")
        select new Ambiguity(
            config.GetString($"{id}.bucket"),
            isOurs ? config.GetString($"{other}.bucket") : null,
            $"Both {other} and {id} are set as the default journal, so actors without a JournalPluginId use {id}. "
                + "Set IsDefaultPlugin = false for the one that they should not use.");

    private static IEnumerable<string> ValuesOf(Config config, string path)
    {
        for (Config? layer = config; layer is not null; layer = layer.Fallback)
        {
            if (layer.HasPath(path))
                yield return layer.GetString(path);
        }
    }
}

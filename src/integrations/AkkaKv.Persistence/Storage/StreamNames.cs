namespace AkkaKv.Persistence.Storage;

/// <summary>The kinds of streams. A stream's name is also the key of its head.</summary>
internal static class StreamNames
{
    public const string Events = "events/";
    public const string Tags = "tags/";
    public const string Ids = "ids";

    /// <summary>References to the events of layout 2.</summary>
    public const string All = "all";

    /// <summary>References to the events from before the migration.</summary>
    public const string Earlier = "earlier";

    /// <summary>Encodes the name, because a slash would address a page, and braces would put all pages into one register.</summary>
    public static string Of(string prefix, string name) => prefix + Uri.EscapeDataString(name);

    public static bool IsOfActor(string stream) => stream.StartsWith(Events, StringComparison.Ordinal);

    public static string PersistenceIdOf(string stream) => Uri.UnescapeDataString(stream[Events.Length..]);

    /// <summary>The number by which a stream is ordered, read and deleted.</summary>
    public static long PositionIn(this StoredEvent stored, string stream) => IsOfActor(stream) ? stored.SequenceNr : stored.Offset;
}

using System.Collections.Immutable;

namespace AkkaKv.Persistence.Storage;

/// <summary>The committed entries after a checkpoint, without a gap. The log may have later ones.</summary>
internal sealed record LogView(long Checkpoint, ImmutableArray<CommittedEntry> Entries)
{
    public long Last => Checkpoint + Entries.Length;

    public LogView With(LogEntry entry) => new LogView(Checkpoint, Entries.Add(new CommittedEntry(entry))).After(entry.Checkpoint);

    public LogView After(long checkpoint) =>
        checkpoint <= Checkpoint ? this : new LogView(checkpoint, checkpoint < Last ? Entries[(int)(checkpoint - Checkpoint)..] : []);

    public IEnumerable<(long Entry, Change Change)> ChangesOf(string stream, long after) => Entries
        .Where(entry => entry.Number > after && entry.Changes.Contains(stream))
        .SelectMany(entry => entry.Changes[stream].Select(change => (entry.Number, change)));
}

/// <summary>An entry by stream, with the changes that follow from it for the tags and the list of ids.</summary>
internal sealed class CommittedEntry
{
    // The largest entry has 8 MiB, and an event has more than 8 bytes.
    public const int IndexBits = 21;

    // Leaves an offset between two events, for the first parts of an event that an adapter splits.
    private const int Step = 2;

    public CommittedEntry(LogEntry entry)
    {
        Number = entry.Number;
        long offset = entry.Number << IndexBits;
        var derived = new Dictionary<string, Change>();
        foreach (Change change in entry.Changes)
        {
            if (change.IsFirst)
            {
                string id = StreamNames.PersistenceIdOf(change.Stream);
                Derive(StreamNames.Ids, new StoredEvent { PersistenceId = id, Offset = offset += Step });
            }

            foreach (StoredEvent stored in change.Events)
            {
                stored.Offset = offset += Step;
                foreach (string tag in stored.Tags)
                    Derive(StreamNames.Of(StreamNames.Tags, tag), stored);
            }
        }

        Changes = entry.Changes.Concat(derived.Values).ToLookup(static change => change.Stream);

        void Derive(string stream, StoredEvent stored)
        {
            if (!derived.TryGetValue(stream, out Change? copies))
                derived[stream] = copies = new Change { Stream = stream };
            copies.Events.Add(stored);
        }
    }

    public long Number { get; }

    public ILookup<string, Change> Changes { get; }
}

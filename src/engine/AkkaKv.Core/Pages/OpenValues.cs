using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A paged value or an edited string in memory. Without work under way it is only a cache of the store.</summary>
internal sealed class OpenValue(StoreKey key)
{
    public StoreKey Key => key;

    /// <summary>Null when the newest write is not paged.</summary>
    public ChangeList? ChangeList { get; set; }

    /// <summary>The durable version, and those that are being written.</summary>
    public List<StoredVersion> Versions { get; } = [];

    /// <summary>Null when the durable record is not paged, or is damaged.</summary>
    public StoredVersion? Durable { get; set; }

    /// <summary>The durable set if it has a long string that is being edited; else null. The next edit then reads no record.</summary>
    public SiblingSet? Edited { get; set; }

    public long EditedBytes { get; set; }

    /// <summary>The entries that this node has last asked its own replica to accept, which need not be computed twice.</summary>
    public EntryTree? Proposed { get; set; }

    /// <summary>The replica has work under way for the key.</summary>
    public bool IsInUse { get; set; }

    /// <summary>The store has not confirmed the last write.</summary>
    public bool IsAhead { get; set; }

    public long CountedBytes { get; set; }

    /// <summary>The index of the version with these entries; −1 for none.</summary>
    public int PlaceOf(EntryTree entries) => Versions.FindIndex(version => version.Tree == entries);

    public void KeepOnly(StoredVersion kept) => Versions.RemoveAll(version => !ReferenceEquals(version, kept));
}

/// <summary>The open values of one event loop. Past their share of the memory, the least recently used ones are closed.</summary>
/// <param name="stringBytesMax">Further memory that only edited strings may use.</param>
internal sealed class OpenValues(long bytesMax, long stringBytesMax = 0)
{
    private const int ValueBytes = 2048;

    // A shorter string is read again in about the time of a round trip.
    public const int ReadStringBytesMin = 1 << 20;

    private readonly Dictionary<StoreKey, LinkedListNode<OpenValue>> _byKey = [];
    private readonly LinkedList<OpenValue> _byUse = new();
    private long _editedBytes;

    public long Bytes { get; private set; }

    /// <summary>Change lists should be folded now, because one that is closed must be repeated when it is opened again.</summary>
    public bool IsNearlyFull => Bytes - _editedBytes > bytesMax / 2;

    private bool IsOverfull => Bytes > bytesMax + Math.Min(_editedBytes, stringBytesMax);

    public OpenValue? Find(StoreKey key) => _byKey.TryGetValue(key, out LinkedListNode<OpenValue>? node) ? node.Value : null;

    public OpenValue Use(StoreKey key)
    {
        if (_byKey.TryGetValue(key, out LinkedListNode<OpenValue>? node))
            _byUse.Remove(node);
        else
            _byKey.Add(key = StoreKey.OfStored(key.Bytes.ToArray()), node = new(new OpenValue(key)));
        _byUse.AddLast(node);
        return node.Value;
    }

    /// <summary>Follows each durable write of a key, and sets its <see cref="OpenValue.Edited"/>.</summary>
    /// <param name="patched">The written set if it is stored as a patch; else null.</param>
    public void NoteWritten(StoreKey key, SiblingSet? patched) =>
        Keep(key, patched, patched is { StoredPlain: [var only] } ? EditedString.Of(only.Content.Payload)?.MemoryBytes : null);

    /// <summary>Keeps the durable set with a long string that a command has needed, because a bitmap is also read bit by bit.</summary>
    public void NoteRead(StoreKey key, SiblingSet durable)
    {
        if (durable is { HasPaths: false, StoredPlain: [{ Content.Payload: { Length: >= ReadStringBytesMin } payload }] })
            Keep(key, durable, EditedString.Of(payload)?.MemoryBytes ?? payload.Length);
    }

    private void Keep(StoreKey key, SiblingSet? set, long? stringBytes)
    {
        long bytes = stringBytes + set?.Intent.Length is { } needed && needed <= bytesMax + stringBytesMax ? needed : 0;
        if (bytes == 0 && (_editedBytes == 0 || Find(key)?.Edited is null))
            return;
        OpenValue value = Use(key);
        _editedBytes += bytes - value.EditedBytes;
        (value.Edited, value.EditedBytes) = (bytes == 0 ? null : set, bytes);
        Measure(value);
    }

    /// <summary>Counts the memory of a value again.</summary>
    public void Measure(OpenValue value)
    {
        Bytes -= value.CountedBytes;
        Bytes += value.CountedBytes = ValueBytes + value.EditedBytes + (value.ChangeList?.MemoryBytes ?? 0);
        for (LinkedListNode<OpenValue>? node = _byUse.First; node is not null && IsOverfull;)
        {
            (OpenValue oldest, node) = (node.Value, node.Next);
            if (oldest != value && oldest is { IsInUse: false, ChangeList: null or { Folding: null } })
                Close(oldest.Key);
        }
    }

    public void Close(StoreKey key)
    {
        if (!_byKey.Remove(key, out LinkedListNode<OpenValue>? node))
            return;
        _byUse.Remove(node);
        Bytes -= node.Value.CountedBytes;
        _editedBytes -= node.Value.EditedBytes;
    }
}

using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>
/// A turn's batch, on its way to the writer and back. The port owns and reuses it; between
/// <see cref="IStorePort.EndTurn"/> and <see cref="IStorePort.Complete"/> only the writer touches it. The compaction sends
/// completions of its own, which carry work for the loop.
/// </summary>
public sealed class StoreCompletion
{
    private StagedOperation[] _operations = [];

    internal StoreCompletion(int loop, Action<StoreCompletion> completed)
    {
        Loop = loop;
        Completed = completed;
    }

    /// <summary>The loop whose port must complete it.</summary>
    public int Loop { get; }

    internal Action<StoreCompletion> Completed { get; }

    /// <summary>What the loop does with its index and its way to send messages, instead of completing a batch; null for a batch.</summary>
    internal Action<LoopIndex, Action<Address, Message>>? Work { get; init; }

    /// <summary>The log must be synced with this batch, whatever the durability level.</summary>
    internal bool MustSync { get; init; }

    /// <summary>That of the port; null unless an operation has a <see cref="StagedOperation.Number"/>.</summary>
    internal PortSequence? Sequence { get; set; }

    /// <summary>The active segment must be sealed after this batch.</summary>
    internal bool SealsSegment { get; init; }

    /// <summary>The sync of the batch's commit, in timestamps of <see cref="StoreOptions.Time"/>; null if it had none.</summary>
    public (long Start, long End)? Sync { get; internal set; }

    internal StoreOutcome Outcome { get; set; }

    /// <summary>The bytes that the batch counts against the limit of pending bytes.</summary>
    internal long Bytes { get; private set; }

    internal int Count { get; private set; }

    internal Span<StagedOperation> Operations => _operations.AsSpan(0, Count);

    internal StoreOutcome OutcomeOf(in StagedOperation operation) =>
        operation.IsRefused ? StoreOutcome.InsufficientStorage : operation.IsOutOfOrder ? StoreOutcome.Busy : Outcome;

    internal void Add(in StagedOperation operation, long bytes)
    {
        if (Count == _operations.Length)
            Array.Resize(ref _operations, Math.Max(16, 2 * Count));
        _operations[Count++] = operation;
        Bytes += bytes;
    }

    internal void Clear()
    {
        Operations.Clear();
        Count = 0;
        Bytes = 0;
        Sequence = null;
    }
}

/// <summary>The kind of a staged operation.</summary>
internal enum StagedKind : byte
{
    Put,
    Remove,

    /// <summary>A reservation of dots; has no key.</summary>
    Dots,

    /// <summary>A fact's new value; has a name instead of a key.</summary>
    Fact,
}

/// <summary>One operation of a turn and the result that the writer sets.</summary>
internal record struct StagedOperation(
    StagedKind Kind, StoreSpace Space, StoreKey? Key, ReadOnlyMemory<byte> Object, ulong Ticket, Address ReplyTo)
{
    /// <summary>The fact's name; null for other kinds.</summary>
    public string? Fact { get; init; }

    public RecordLife Life { get; init; }

    public SyncNeed Sync { get; init; }

    /// <inheritdoc cref="StoreWriteRequest.Number"/>
    public ulong Number { get; init; }

    public LogPosition At { get; set; }

    public int RecordBytes { get; set; }

    public ulong FirstDot { get; set; }

    /// <summary>The disk had no space for the record, so it was not written.</summary>
    public bool IsRefused { get; set; }

    /// <summary>Its number is not the next one of the sequence, so it was not written.</summary>
    public bool IsOutOfOrder { get; set; }
}

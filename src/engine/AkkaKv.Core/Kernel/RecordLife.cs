using System.Runtime.InteropServices;

namespace AkkaKv.Core.Kernel;

/// <summary>What the index knows of an object. It is not durable: after an opening, every key is due.</summary>
/// <param name="DueMillis">When the object should be examined for expired values, Unix milliseconds; 0 for never.</param>
/// <param name="IsDead">It has no value, and waits for reaping.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct RecordLife(long DueMillis, bool IsDead)
{
    /// <summary>The default leaves it to the next listing to examine the object.</summary>
    public IndexState State { get; init; }

    /// <summary>An accept has written it, and it has only an ordered plain value. So an overwrite needs nothing from it.</summary>
    public bool IsReplaceable { get; init; }

    /// <summary>The expiry in its state is that of a whole structured value. False is always right.</summary>
    public bool ExpiresWhole { get; init; }
}

/// <summary>An object without a value, as the index knows it.</summary>
/// <param name="Version">As in <see cref="IndexState"/>.</param>
/// <param name="Age">The store has held this version for at least so long, in the monotonic time of its processes.</param>
public readonly record struct DeadRecord(StoreKey Key, ulong Version, TimeSpan Age)
{
    /// <summary>An earlier process has written it.</summary>
    public bool PrecedesStart { get; init; }
}

/// <param name="Keys">The dead objects now.</param>
/// <param name="Deaths">All that this process has found or made.</param>
/// <param name="Digest">The sum of the upper 32 bits of the hashes of the dead objects now.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct DeadCount(long Keys, long Deaths, ulong Digest);

/// <summary>
/// Takes some due keys of a partition. They are not due again until a write or a <see cref="StoreRecordExamined"/> says so. Answered by
/// <see cref="StoreDueResponse"/>.
/// </summary>
public sealed record StoreDueRequest(ulong FirstHash, ulong LastHash, long NowMillis, Address ReplyTo) : Message
{
    /// <summary>A time that the clocks of a majority have passed; 0 when none is known.</summary>
    public long PassedMillis { get; init; }
}

/// <param name="RecordBytes">The size of their records together.</param>
/// <param name="IsShortOfSpace">The store needs the space of its dead keys.</param>
public sealed record StoreDueResponse(IReadOnlyList<StoreKey> Keys, long RecordBytes, bool IsShortOfSpace) : Message;

/// <summary>Describes the durable object of a key to the store. A write under way replaces the description.</summary>
public sealed record StoreRecordExamined(StoreKey Key, RecordLife Life) : Message;

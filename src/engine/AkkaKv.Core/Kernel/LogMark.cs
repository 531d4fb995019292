using System.Runtime.InteropServices;

namespace AkkaKv.Core.Kernel;

/// <summary>The place of a record in a store's log. The default is the start of the log.</summary>
/// <param name="Segment">The first segment that its file covers.</param>
/// <param name="File">The number of a compacted file; 0 for a segment. In any other file the place is that file's start.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct LogPlace(uint Segment, uint File, uint Offset);

/// <summary>The end that a log had once.</summary>
[StructLayout(LayoutKind.Auto)]
public readonly record struct LogEnd(uint Segment, uint Offset);

/// <summary>The end of a log at its latest read, with the evidence that tells it from a log that has gone back and grown again.</summary>
/// <param name="Session">Names the opening of the store. The store remembers where each one has ended.</param>
/// <param name="Check">A checksum of the bytes before the end. A machine that is reset with its memory stays in its session.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct LogHead(LogEnd End, uint Session, uint Check);

/// <summary>How far a reader has come in the log of one data directory.</summary>
/// <param name="Directory">A hash of the directory's id; 0 before the first read. The log of another one is read from its start.</param>
/// <param name="End">The reader stops here, and then takes the present end.</param>
/// <param name="IsAtEnd">The reader has reached that end. Before the first read: it skips all that the log has by then.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct LogMark(uint Directory, LogPlace Next, LogEnd End, bool IsAtEnd, LogHead Head)
{
    /// <summary>The mark of a reader that has reached this end.</summary>
    public static LogMark At(uint directory, LogEnd end, LogHead head) =>
        new(directory, new LogPlace(end.Segment, 0, end.Offset), end, IsAtEnd: true, head);
}

/// <summary>A key that a record has changed.</summary>
public readonly record struct LoggedKey(StoreKey Key, LogPlace Place);

/// <summary>The keys of a part of a log, each at its first record.</summary>
/// <param name="Mark">Where the next part begins.</param>
public sealed record LogPart(IReadOnlyList<LoggedKey> Keys, LogMark Mark)
{
    /// <summary>The log has lost records that the reader has seen, so the part begins at its start.</summary>
    public bool IsRewound { get; init; }

    /// <summary>Damaged records were skipped.</summary>
    public bool HasDamage { get; init; }
}

/// <summary>Decides by the bytes of a key. It is called on any thread.</summary>
public delegate bool KeyFilter(ReadOnlySpan<byte> key);

/// <summary>Lists the objects that were written after a mark. Answered by <see cref="StoreLogResponse"/>.</summary>
/// <remarks>A read that begins after the response sees all records before the end of its mark.</remarks>
/// <param name="KeysMax">A long name counts as several. With 0 the mark stays in its place, and gets the present head.</param>
public sealed record StoreLogRequest(LogMark From, KeyFilter Takes, int KeysMax, ulong Ticket, Address ReplyTo) : Message;

/// <param name="Part">Null for a store without a log.</param>
public sealed record StoreLogResponse(ulong Ticket, LogPart? Part) : Message;

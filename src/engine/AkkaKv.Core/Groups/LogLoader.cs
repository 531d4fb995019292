using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Groups;

/// <summary>What an opening has found of one log.</summary>
/// <param name="Indexes">Those of all its entries' records, in rising order.</param>
/// <param name="Tail">The entries after the applied mark, up to the first that is damaged or missing.</param>
/// <param name="IsDamaged">The head or a part of the tail is lost, and the state in <paramref name="Head"/> is recovering.</param>
internal sealed record LoadedLog(LogName Name, HeadRecord Head, IReadOnlyList<long> Indexes, IReadOnlyList<LogEntry> Tail, bool IsDamaged);

/// <summary>Reads the head and then the tail of one log. It reads no applied entry.</summary>
/// <param name="indexes">Those of the entries that a scan has found, in rising order.</param>
/// <param name="ended">Gets null when a newer release has written a record.</param>
internal sealed class LogLoader(LogName name, List<long> indexes, RecordReads reads, Action<LoadedLog?> ended)
{
    private readonly List<LogEntry> _tail = [];

    // Empty until the head is read, and after its loss.
    private HeadRecord _head;

    private EntryId Last => _tail is [.., var last] ? last.Id : _head.Applied.Last;

    public void Begin() => Read(LogName.HeadIndex, OnHead);

    private void OnHead(ReadOnlyMemory<byte> record)
    {
        if (LogCodec.DecodeHead(record) is not { } head)
        {
            End(isDamaged: true);
            return;
        }

        _head = head;
        Continue();
    }

    // A crash leaves no gap. So an entry that precedes a stored one was written, and may have been acknowledged.
    private void Continue()
    {
        if (!_head.IsRemoved && indexes is [.., var highest] && highest > Last.Index)
            Read(Last.Index + 1, OnEntry);
        else
            End(isDamaged: false);
    }

    private void OnEntry(ReadOnlyMemory<byte> record)
    {
        if (LogCodec.DecodeEntry(record) is not { } stored || stored.Previous != Last)
        {
            End(isDamaged: true);
            return;
        }

        _tail.Add(stored.Entry);
        Continue();
    }

    private void Read(long index, Action<ReadOnlyMemory<byte>> then) => reads.Begin(name.KeyOf(index), record =>
    {
        if (LogCodec.IsNewer(record))
            ended(null);
        else
            then(record);
    });

    private void End(bool isDamaged)
    {
        HardState state = _head.State with { IsRecovering = _head.State.IsRecovering || isDamaged };
        ended(new LoadedLog(name, _head with { State = state }, indexes, _tail, isDamaged));
    }
}

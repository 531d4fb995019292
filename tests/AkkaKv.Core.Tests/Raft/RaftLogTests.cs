using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Tests.Raft;

public sealed class RaftLogTests
{
    private readonly RaftLog _log = new(new StoredLog(default, new LogPrefix(new EntryId(1, EntryId.StartIndex)), []), new RaftOutput());

    [Fact]
    public void The_sync_of_a_dropped_entry_does_not_count_for_its_replacement()
    {
        _log.Append([Entry(2, 2), Entry(2, 3), Entry(2, 4)]);
        _log.Append([Entry(3, 3), Entry(3, 4)]);

        _log.OnStored(writtenTicket: 1, syncedTicket: 1);
        _log.Synced.ShouldBe(2);

        _log.OnStored(writtenTicket: 2, syncedTicket: 2);
        _log.Synced.ShouldBe(4);
    }

    [Fact]
    public void A_committed_entry_is_applied_only_once_it_is_written()
    {
        _log.Append([Entry(2, 2)]);
        _log.CommitUpTo(2);
        _log.ApplyNext().ShouldBeNull();

        _log.OnStored(writtenTicket: 1, syncedTicket: 0);
        _log.ApplyNext().ShouldNotBeNull().Id.ShouldBe(new EntryId(2, 2));
    }

    [Fact]
    public void A_committed_entry_cannot_be_replaced()
    {
        _log.Append([Entry(2, 2)]);
        _log.CommitUpTo(2);

        Should.Throw<InvariantException>(() => _log.Append([Entry(3, 2)]));
    }

    [Fact]
    public void A_dropped_seal_does_not_end_the_log()
    {
        _log.Append([Entry(2, 2, EntryKind.Seal)]);
        _log.HasSeal.ShouldBeTrue();

        _log.Append([Entry(3, 2)]);
        _log.HasSeal.ShouldBeFalse();
    }

    private static LogEntry Entry(ulong term, long index, EntryKind kind = EntryKind.Data) => new(new EntryId(term, index), kind, default, []);
}

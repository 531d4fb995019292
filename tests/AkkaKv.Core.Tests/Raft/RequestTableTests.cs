using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Tests.Raft;

public sealed class RequestTableTests
{
    private static readonly FirstSending Early = new(Term: 2, Commit: 0);

    private readonly RequestTable _table = new(new EntryId(1, EntryId.StartIndex));

    [Fact]
    public void A_reply_is_kept_until_its_origin_has_it()
    {
        var first = new LogRequestId(Origin: 7, Number: 1, DoneBelow: 1);
        _table.Add(new RequestOutcome(first, "one"u8.ToArray()), new EntryId(2, 5));
        _table.Add(new RequestOutcome(new LogRequestId(7, 2, DoneBelow: 1), "two"u8.ToArray()), new EntryId(2, 6));

        (RequestVerdict verdict, long index, ReadOnlyMemory<byte> reply) = _table.Copy().Find(first, Early);
        (verdict, index).ShouldBe((RequestVerdict.Repeated, 5));
        reply.ToArray().ShouldBe("one"u8.ToArray());

        _table.Add(new RequestOutcome(new LogRequestId(7, 3, DoneBelow: 2), default), new EntryId(2, 7));
        _table.Find(first, Early).Verdict.ShouldBe(RequestVerdict.Abandoned);
    }

    [Theory]
    [InlineData(4ul, 9L, false)]
    [InlineData(4ul, 10L, true)]
    [InlineData(5ul, 0L, true)]
    public void A_repeated_request_runs_only_if_the_table_reaches_back_to_its_first_sending(ulong term, long commit, bool runs) =>
        new RequestTable(new EntryId(4, 10)).Find(new LogRequestId(7, 1, 1), new FirstSending(term, commit)).Verdict
            .ShouldBe(runs ? RequestVerdict.New : RequestVerdict.Unknown);

    [Fact]
    public void The_requests_of_a_forgotten_origin_are_unknown_and_not_new()
    {
        for (int origin = 0; origin <= RequestTable.OriginsMax; origin++)
            _table.Add(new RequestOutcome(new LogRequestId((ulong)origin, 1, 1), default), new EntryId(2, Index: origin == 1 ? 0 : 9));

        _table.Find(new LogRequestId(0, 1, 1), Early with { Commit = 9 }).Verdict.ShouldBe(RequestVerdict.Unknown);
        _table.Find(new LogRequestId(1, 1, 1), Early).Verdict.ShouldBe(RequestVerdict.Repeated);
    }
}

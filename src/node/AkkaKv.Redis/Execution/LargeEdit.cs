using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>Runs one write that searches a held collection, or removes many of its members, as bounded steps.</summary>
/// <remarks>An error that Redis has too comes from the first step, which changes nothing then.</remarks>
internal sealed class LargeEdit(KeyTransaction transaction, LargeWalks walks, KeyStep write)
{
    // Fewer removals are committed as commands, which is quicker than a large draft.
    private const int RemovedAsCommandsMax = 1024;

    private long _removed;
    private bool _isLarge;

    public ValueTask<Reply> RunAsync() => write.Request.Name switch
    {
        "linsert" => InsertAsync(),
        "lrem" => RemoveMatchesAsync(),
        "xgroup" => RemoveConsumerAsync(),
        "xautoclaim" => ClaimAsync(),
        var name => SortedSetCommands.RemovedBy(name) is null ? PopAsync() : RemoveRangeAsync(),
    };

    private async ValueTask<Reply> InsertAsync()
    {
        var search = ListSearch.Of(write.Request);
        (int[] pivot, int next) = await walks.MatchesAsync(write.Key, search, wanted: 1, skipped: 0);
        if (next == 0)
            return await RunWholeAsync();
        while (pivot is [] && next > 0)
            (pivot, next) = await walks.MatchesAsync(write.Key, search, wanted: 1, next);
        return pivot is [var index] ? await ChangeAsync(ListCommands.InsertRequest(write.Request, index)) : -1;
    }

    private async ValueTask<Reply> RemoveMatchesAsync()
    {
        var search = ListSearch.Of(write.Request);
        (int[] indexes, int next) = await walks.MatchesAsync(write.Key, search, search.Wanted, skipped: 0);
        if (next == 0)
            return await RunWholeAsync();
        while (true)
        {
            // From the highest index down, a removal moves none of the others.
            foreach (int[] some in indexes.OrderDescending().Chunk(Piece.MembersMax))
                NoteRemoved((await ChangeAsync(ListCommands.RemoveRequest(write.Key.Name, some))).Number);
            if (next == 0 || _removed == search.Wanted)
                return _removed;
            (indexes, next) = await walks.MatchesAsync(write.Key, search, search.Wanted - _removed, next - indexes.Length);
        }
    }

    private async ValueTask<Reply> RemoveRangeAsync()
    {
        Reply found = await transaction.RunPieceAsync(write.Key, PieceSteps.RanksRequest(write.Request));
        if (found.IsError || PieceSteps.RanksOf(found) is not (var start, var count, IsLong: true))
            return await RunWholeAsync();
        BeginLarge();
        while (_removed < count)
            NoteRemoved((await ChangeAsync(PieceSteps.CutRequest(write.Key.Name, start, count - (int)_removed))).Number);
        return count;
    }

    // The command itself reports a missing group, and removes the consumer once that has no pending entries.
    private async ValueTask<Reply> RemoveConsumerAsync()
    {
        Request release = StreamGroupCommands.ReleaseRequest(write.Request);
        while (await transaction.RunPieceAsync(write.Key, release) is { IsError: false, Number: > 0 and var released })
            NoteRemoved(released);
        return (await RunWholeAsync()).UnlessError().Number + _removed;
    }

    private async ValueTask<Reply> ClaimAsync()
    {
        (var claimed, var deleted, ClaimedPiece? last) = (new JoinedReply(), new JoinedReply(), null);
        do
        {
            Request step = StreamClaimCommands.PieceRequest(write.Request, last);
            last = ClaimedPiece.Of(await transaction.RunPieceAsync(write.Key, step, write.Resp));
            NoteRemoved(claimed.Add(last.Claimed) + deleted.Add(last.Deleted));
            walks.RequireRoom(claimed.Bytes + deleted.Bytes);
        }
        while (last.IsCut);

        return Reply.Array(last.Next, claimed.ToReply(), deleted.ToReply());
    }

    private async ValueTask<Reply> PopAsync()
    {
        (var all, long wanted) = (new JoinedReply(), write.Request.Integer(write.Request.Count - 1));
        bool namesKey = write.Request.Name is "lmpop" or "zmpop";
        while (_removed < wanted)
        {
            long count = Math.Min(Piece.MembersMax, wanted - _removed);
            var pop = new Request([.. write.Request.Parts[..^1], Request.Digits(count)]);
            Reply part = await transaction.RunPieceAsync(write.Key, pop, write.Resp);
            if (part.IsError || part.IsNull)
                return _removed == 0 ? part : Joined();
            if (all.Add(namesKey ? part.Rest.AfterBulk : part) == 0)
                break;
            walks.RequireRoom(all.Bytes);
            NoteRemoved(count);
        }

        return Joined();

        Reply Joined() => namesKey ? Reply.Array(Reply.Bulk(write.Key.Name), all.ToReply()) : all.ToReply();
    }

    private void NoteRemoved(long members)
    {
        if ((_removed += members) > RemovedAsCommandsMax)
            BeginLarge();
    }

    private void BeginLarge()
    {
        if (!_isLarge)
            transaction.BeginLarge(write.Key);
        _isLarge = true;
    }

    private async ValueTask<Reply> RunWholeAsync() => (await transaction.SendAsync([write]))[0];

    private async ValueTask<Reply> ChangeAsync(Request step) =>
        transaction.RequireAll([await transaction.RunPieceAsync(write.Key, step)])[0];
}

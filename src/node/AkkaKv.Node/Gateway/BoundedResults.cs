using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Gateway;

/// <summary>Keeps results within the bytes that the sender can receive, because Akka.Remote drops a larger message.</summary>
internal sealed class BoundedResults(IAkkaKvNode node)
{
    /// <summary>The tags and lengths of one key or event in a message.</summary>
    private const int ItemBytes = 24;

    public async ValueTask<KvResult<StrongResult>> ExecuteAsync(KvExecute execute)
    {
        // A waiter for a lock has a place among the node's requests, so waiters get only a quarter of them.
        RequestGate gate = RequestGate.Of(node);
        bool mayWait = gate.Requests <= node.Limits.RequestsInFlightMax / 4;
        StrongRequest request = mayWait ? execute.Request : execute.Request.WaitingAtMost(TimeSpan.Zero);
        ResponseBudget budget = gate.Responses;
        using ResponseLease lease = budget.Open(hasPlace: true);
        KvResult<StrongResult> result = await node.ExecuteAsync(request with { ObjectBytesMax = ResponseBudget.SmallBytes });
        if (request.IsRead && result.Error is { Code: KvErrorCode.ObjectTooLarge } large)
        {
            result = await budget.LoadAsync(
                lease, large.ObjectBytes, copies: 1, request.Timeout, () => node.ExecuteAsync(request.WaitingAtMost(default)), default);
        }

        long bytes = result.ValueOrDefault is { Steps: var steps } ? steps.Sum(BytesOf) + KvExecute.OverheadOf(steps.Count) : 0;
        if (execute.ResultBytesMax is not { } bytesMax || bytes <= bytesMax || !result.IsSuccess)
            return result;
        KvError error = KvGetResponse.TooLarge(bytes, bytesMax).Error!;
        return request.IsRead || !result.Value.Succeeded
            ? error
            : error with { Detail = $"The steps have taken effect. {error.Detail}", Outcome = KvOutcome.Indeterminate };
    }

    // Only the listing knows the cursor of a shorter page.
    public async ValueTask<KvResult<KeyList>> ListAsync(KvListKeys list)
    {
        for (KeyQuery query = list.Query; ;)
        {
            KvResult<KeyList> result = await node.ListKeysAsync(query);
            IReadOnlyList<EntryKey> keys = result.ValueOrDefault?.Keys ?? [];
            int fitting = Math.Max(1, CountFitting(keys.Select(BytesOf), list.ResultBytesMax - result.ValueOrDefault?.NextFrom.Length));
            if (fitting >= Math.Min(keys.Count, query.Limit))
                return result;
            query = query with { Limit = fitting };
        }
    }

    // A page has one cursor, so it cannot be divided. With Akka's default frame, only a full page of very long keys is too large.
    public async ValueTask<KvEventsResponse> PollAsync(KvPollEvents poll)
    {
        // A history makes its page that small. Its cursor grows with the members.
        WatchQuery query = poll.Query with { PageBytesMax = poll.ResultBytesMax - (2 * poll.Query.Cursor?.Length ?? 0) };
        if (!(await node.PollEventsAsync(query)).TryGetValue(out KeyEventPage? page, out KvError? error))
            return new(null, error);
        int fitting = CountFitting(page.Events.Select(BytesOf), poll.ResultBytesMax);

        // A loss would make a watch from the start forget keys that never come again.
        if (fitting < page.Events.Count && (query.WithValues || query.FromStart))
            return new(null, KvGetResponse.TooLarge(page.Events.Sum(BytesOf), poll.ResultBytesMax!.Value).Error);
        return new(fitting == page.Events.Count ? page : page with { Events = [.. page.Events.Take(fitting), new(KeyEventKind.Lost)] });
    }

    private static int CountFitting(IEnumerable<long> sizes, int? bytesMax)
    {
        long left = bytesMax ?? long.MaxValue;
        return sizes.TakeWhile(bytes => (left -= bytes) >= 0).Count();
    }

    private static long BytesOf(EntryKey? key) => ItemBytes + (key is null ? 0 : key.Bucket.Length + key.Name.Length);

    private static long BytesOf(KeyEvent change) =>
        BytesOf(change.Key) + (change.Tag?.Length ?? 0) + (change.Context?.Token.Length ?? 0)
        + (change.Siblings?.Sum(static one => ItemBytes + one.Tag.Length + one.Value.Length + (one.ContentType?.Length ?? 0)) ?? 0)
        + (change.Listing?.Keys.Sum(static name => sizeof(int) + name.Length) ?? 0);

    private static long BytesOf(StepResult step) => step.Value.Length + (step.ContentType?.Length ?? 0) + (step.Holder?.Length ?? 0)
        + step.Keys.Sum(static key => (long)key.Length + sizeof(int));
}

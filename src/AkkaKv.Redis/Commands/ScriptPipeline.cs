using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs consecutive scripts of one connection with one commit. Many programs share a connection among all their threads.</summary>
internal sealed class ScriptPipeline(RedisClient client)
{
    private const int ScriptsMax = 32;
    private const int KeysMax = TransactionGroups.KeysMax / 2;

    private readonly List<Request> _scripts = [];
    private readonly List<Reply> _replies = [];
    private bool _isCommitting;
    private bool _isObserved;

    public static bool BeginsAt(RedisClient client, IReadOnlyList<Request> requests, int first) =>
        first + 1 < requests.Count && IsScript(requests[first]) && IsScript(requests[first + 1]) && !client.Transaction.IsOpen
        && !client.IsOnlySubscriber && !StrongNames.IsStrong(client.Bucket) && Attempts.AreOrdered(client, []);

    /// <returns>The replies to at least one of the first requests. A request with <see cref="Reply.None"/> must run alone.</returns>
    public async ValueTask<Reply[]> RunAsync(IEnumerable<Request> requests)
    {
        // This may be an event loop, or the thread that polls all sockets.
        await Task.Yield();
        HashSet<EntryKey> keys = await GatherAsync(requests);
        if (_scripts.Count < 2)
            return [Reply.None];
        try
        {
            Reply done = await new Attempts(client, keys) { IsScript = true, Unordered = () => new(Reply.None) }.RunAsync(AttemptAsync);
            return done.Bytes.IsEmpty ? [Reply.None] : [.. _replies, .. Alone(_isObserved ? _scripts.Count - _replies.Count : 0)];
        }
        catch (RedisException error)
        {
            // An unknown outcome concerns all. A script that was stopped has only undone those before it.
            return error.Refusal is not null ? [.. Alone(_scripts.Count)]
                : _isCommitting ? [.. _replies.Select(_ => error.Reply)]
                : [.. Alone(_replies.Count), error.Reply];
        }
    }

    private static IEnumerable<Reply> Alone(int count) => Enumerable.Repeat(Reply.None, count);

    private static bool IsScript(Request request) => request is { Name: "eval" or "evalsha", Count: > 2 };

    private async ValueTask<HashSet<EntryKey>> GatherAsync(IEnumerable<Request> requests)
    {
        HashSet<EntryKey> keys = [];
        try
        {
            foreach (Request request in requests.Take(ScriptsMax).TakeWhile(one => IsScript(one) && keys.Count < KeysMax))
            {
                if (!Authorization.Allows(client, CommandTable.Find(request), request))
                    break;
                keys.UnionWith(await ScriptCommands.LikelyKeysAsync(client, request));
                _scripts.Add(request);
            }
        }
        catch (RedisException)
        {
            // This request gets its error when it runs alone.
        }

        return keys;
    }

    private async ValueTask<Reply> AttemptAsync(KeyTransaction transaction)
    {
        (var shared, long began, _isCommitting) = ((PrimaryTransaction)transaction, client.Node.Clock.GetTimestamp(), false);
        _replies.Clear();
        do
        {
            _replies.Add(await Atomic.CallAsync(client, _scripts[_replies.Count]));
        }
        while (_replies.Count < _scripts.Count && _replies[^1].Bytes.Length <= OperationRunner.UncountedReplyBytesMax
            && await TransactionGroups.HasRoomAsync(shared, client.Node.Clock.GetElapsedTime(began)));
        (_isCommitting, _isObserved) = (true, shared.IsObserved);
        return Reply.Ok;
    }
}

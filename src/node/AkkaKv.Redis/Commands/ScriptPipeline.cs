using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs consecutive scripts of one connection with one commit. Many programs share a connection among all their threads.</summary>
internal sealed class ScriptPipeline(RedisClient client)
{
    private const int ScriptsMax = 32;
    private const int KeysMax = 128;

    // After this time no further script begins, because the earlier ones and other clients wait.
    private static readonly TimeSpan RunTimeMax = TimeSpan.FromMilliseconds(50);

    private readonly List<Request> _scripts = [];
    private readonly List<Reply> _replies = [];

    public static bool BeginsAt(RedisClient client, IReadOnlyList<Request> requests, int first) =>
        first + 1 < requests.Count && IsScript(requests[first]) && IsScript(requests[first + 1]) && !client.Transaction.IsOpen
        && !client.IsOnlySubscriber && !StrongNames.IsStrong(client.Bucket);

    /// <returns>The replies to at least one of the first requests. A request with <see cref="Reply.None"/> must run alone.</returns>
    public async ValueTask<Reply[]> RunAsync(IEnumerable<Request> requests)
    {
        try
        {
            Reply all = await RunTogetherAsync(requests);
            return all.Bytes.IsEmpty ? [Reply.None] : [.. RequestParser.ReadAll(all.Bytes)[0].Parts.Select(static one => new Reply(one))];
        }
        catch (RedisException error)
        {
            // An unknown outcome concerns all.
            return [.. _scripts.Select(_ => error.IsIndeterminate ? error.Reply : Reply.None)];
        }
    }

    /// <returns>Those replies as an array of strings; none when the first request must run alone.</returns>
    /// <exception cref="RedisException">The transaction was refused, or its outcome is unknown.</exception>
    public async ValueTask<Reply> RunTogetherAsync(IEnumerable<Request> requests)
    {
        HashSet<EntryKey> keys = await GatherAsync(requests);
        if (_scripts.Count < 2)
            return Reply.None;
        try
        {
            return await new Attempts(client, keys) { RunsLua = true, Program = (ProgramKind.Scripts, _scripts) }.RunAsync(AttemptAsync);
        }
        catch (RedisException error) when (error is { Refusal: null, IsIndeterminate: false })
        {
            // A script that was stopped has only undone those before it.
            return Packed(_replies.Count < _scripts.Count ? [.. Alone(_replies.Count), error.Reply] : Alone(_scripts.Count));
        }
    }

    private static Reply Packed(IEnumerable<Reply> replies) => Reply.Array([.. replies.Select(static one => Reply.Bulk(one.Bytes))]);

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
        long began = client.Node.Clock.GetTimestamp();
        _replies.Clear();
        do
        {
            _replies.Add(await Atomic.CallAsync(client, _scripts[_replies.Count]));
        }
        while (_replies.Count < _scripts.Count && _replies[^1].Bytes.Length <= OperationRunner.UncountedReplyBytesMax
            && client.Node.Clock.GetElapsedTime(began) < RunTimeMax && transaction.TryBeginPart());
        return Packed(_replies);
    }
}

using System.Collections.Frozen;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Memcached;

/// <summary>Runs the requests of one memcached client. Adjacent requests for items run together, as in a pipeline of Redis.</summary>
internal sealed class MemcachedDispatcher(RedisClient client)
{
    public const string Bucket = "memcached";

    // Clients choose their commands by this number.
    private const string Version = "1.6.18";

    private static readonly FrozenSet<string> CommandNames =
        "get gets gat gats set add replace append prepend cas delete incr decr touch mg ms md ma me mn stats version flush_all quit login"
            .Split(' ').ToFrozenSet(StringComparer.Ordinal);

    private readonly CommandMetrics _metrics = new(client, "memcached", CommandNames.Contains);
    private readonly ReplyBatch _replies = new(client.Output);
    private readonly Queue<Pending> _waiting = [];

    // A request is here once for each key whose reply is due.
    private readonly Queue<Pending> _running = [];
    private bool _isNew = true;

    public async ValueTask RunAsync(IReadOnlyList<Request> requests)
    {
        client.UsedAt = client.Node.Clock.GetTimestamp();
        foreach (Request request in requests.TakeWhile(_ => !client.IsQuitting))
        {
            (bool hasNoReply, bool isFirst) = (ItemRequest.HasNoReply(request), _isNew);
            _isNew = false;
            try
            {
                if (request.Name == "set" && (client.Login.IsMissing || (isFirst && MemcachedAccess.IsLogin(client, request.Parts[^1]))))
                {
                    await FinishAsync("login", await MemcachedAccess.LoginAsync(client, request.Parts[^1]), hasNoReply);
                    continue;
                }

                ItemRequest? onItems = client.Login.IsMissing ? null : ItemRequest.Of(request);
                if (onItems is not null)
                {
                    _waiting.Enqueue(new Pending(request.Name, onItems, Authorize(request, onItems), hasNoReply)
                    {
                        OnlyReads = MemcachedAccess.Rules.GetValueOrDefault(request.Name)?.NeededBy(request) == Permissions.Read,
                    });
                    continue;
                }

                await RunWaitingAsync();
                _ = Authorize(request, onItems: null);
                await FinishAsync(request.Name, await RunAloneAsync(request, request.Count - (hasNoReply ? 1 : 0)), hasNoReply);
            }
            catch (RedisException error)
            {
                await RunWaitingAsync();
                await FinishAsync(request.Name, error.Reply, hasNoReply);
            }
        }

        await RunWaitingAsync();
        await _replies.FlushAsync();
    }

    private Permissions Authorize(Request request, ItemRequest? onItems) =>
        client.Login.IsRequired ? MemcachedAccess.Require(client, request, onItems) : Permissions.None;

    private ValueTask RunWaitingAsync() => client.Node.Router.RunAllAsync(StartWaiting(), TakeAsync);

    private IEnumerable<KeyOperation> StartWaiting()
    {
        while (_waiting.TryDequeue(out Pending? pending))
        {
            if (client.Output.IsClosed && pending.OnlyReads)
                continue;

            // The remaining keys of a get are not read after an error, or for a client that has left.
            ItemRequest request = pending.Request;
            foreach (byte[] key in request.Keys.TakeWhile((_, at) => at == 0 || !(pending.HasFailed || client.Output.IsClosed)))
            {
                // A client that reads slowly can delay a batch until long after its permissions were checked.
                if (!client.Login.Allows(pending.Needed, Bucket, key))
                    throw new OperationCanceledException(client.RefuseWithout(new Grant(pending.Needed, Bucket), "connection"));
                _running.Enqueue(pending);
                yield return client.OperationOf(request.For(key), Bucket);
            }
        }
    }

    private async ValueTask TakeAsync(Reply reply)
    {
        Pending pending = _running.Peek();
        if (reply.Bytes.Span.SequenceEqual(ItemCommands.NeedsPrimary.Bytes.Span))
        {
            await ClaimStaleItemAsync(pending.Request);
            return;
        }

        _running.Dequeue();
        // For the client an error is the end of the reply.
        if (pending.HasFailed)
            return;
        pending.HasFailed = reply.IsError;
        await (reply.IsError
            ? FinishAsync(pending.Name, reply, pending.HasNoReply)
            : ReplyAsync(pending.Request.Show(reply), pending.HasNoReply));
        if (!reply.IsError && ++pending.Replies == pending.Request.Keys.Length)
            await FinishAsync(pending.Name, pending.Request.End, pending.HasNoReply);
    }

    // A user that cannot refresh the item must not take that task from the others, so it gets a miss.
    private ValueTask ClaimStaleItemAsync(ItemRequest get) => client.Login.Allows(Permissions.Write, Bucket, get.Keys[0])
        ? client.Node.Router.RunAllAsync(
            [client.OperationOf((get with { Command = ItemCommands.Get }).For(get.Keys[0]), Bucket)], TakeAsync)
        : TakeAsync(get.Command.Apply(client.Node.Store.StateOf(value: null, client.Node.Store.Now), get.For(get.Keys[0])));

    private async ValueTask<Reply> RunAloneAsync(Request request, int parts)
    {
        client.IsQuitting = request.Name == "quit";
        return (request.Name, parts) switch
        {
            ("quit", _) => Reply.None,
            ("mn", 1) => MemcachedText.Line("MN"),
            ("version", _) => MemcachedText.Line($"VERSION {Version}"),
            ("verbosity", 2) => MemcachedText.Line("OK"),
            ("stats", 1) => Statistics(),
            ("flush_all", 2) when request.Keyword(1) != "0" =>
                throw MemcachedText.ClientError("flush_all takes no delay in AkkaKv. Send it when the items must go."),
            ("flush_all", 1 or 2) => MemcachedText.Line((await FlushCommands.EmptyAsync(client, "flush_all", [Bucket])).UnlessError().Text),
            _ => throw MemcachedText.UnknownCommand,
        };
    }

    private Reply Statistics()
    {
        RedisNode node = client.Node;
        string[] figures =
        [
            $"pid {Environment.ProcessId}", $"uptime {(long)node.Clock.GetElapsedTime(node.StartedAt).TotalSeconds}",
            $"time {node.Store.Now / 1000}", $"version {Version}", $"curr_connections {node.Clients.Count}",
            $"evictions {node.Gate.KeysEvicted}",
            $"bytes {node.Gate.StoreMemory?.Used ?? 0}", $"limit_maxbytes {node.Gate.StoreMemory?.Max ?? 0}",
            $"akkakv_node {node.Members.Self}", $"akkakv_reachable_nodes {node.Members.ReachablePeers.Count + 1}",
            $"akkakv_siblings_replaced {node.Store.SiblingsReplaced}", $"akkakv_noreply_errors {node.UnreportedErrors.Value}",
        ];
        return MemcachedText.Line(string.Concat(figures.Select(static figure => $"STAT {figure}\r\n")) + "END");
    }

    private ValueTask FinishAsync(string command, Reply last, bool hasNoReply)
    {
        _metrics.Record(command, last, client.Node.Clock.GetElapsedTime(client.UsedAt));
        return ReplyAsync(last, hasNoReply);
    }

    private ValueTask ReplyAsync(Reply reply, bool hasNoReply)
    {
        if (hasNoReply && reply.IsError)
            Interlocked.Increment(ref client.Node.UnreportedErrors.Value);
        return hasNoReply || reply.Bytes.IsEmpty ? default : _replies.AddAsync(reply.IsError ? MemcachedText.ErrorOf(reply) : reply);
    }

    private sealed record Pending(string Name, ItemRequest Request, Permissions Needed, bool HasNoReply)
    {
        public int Replies { get; set; }

        public bool OnlyReads { get; init; }

        public bool HasFailed { get; set; }
    }
}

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
    public const string Version = "1.6.27";

    // Checking more keys would delay the other work of an event loop.
    private const int InlineKeysMax = 256;

    private static readonly FrozenSet<string> CommandNames =
        MemcachedAccess.Rules.Keys.Append(BinaryCommand.Login).ToFrozenSet(StringComparer.Ordinal);

    private static readonly Reply VersionLine = MemcachedText.Line($"VERSION {Version}");

    private readonly CommandMetrics _metrics = new(client, "memcached", CommandNames.Contains);
    private readonly ReplyBatch _replies = new(client.Output);
    private readonly Queue<Pending> _waiting = [];

    // A request is here once for each key whose reply is due.
    private readonly Queue<Pending> _running = [];
    private bool _isNew = true;
    private bool _dropsReplies;

    // The first error of the quiet gets that await the end of their batch; null for none.
    private Reply? _heldError;

    public async ValueTask RunAsync(IReadOnlyList<Request> requests)
    {
        client.UsedAt = client.Node.Clock.GetTimestamp();
        foreach (Request request in requests.TakeWhile(_ => !client.IsQuitting))
        {
            ReplyForm form = BinaryRequest.IsOne(request)
                ? new(request.Name, HasNoReply: false, new BinaryRequest(request))
                : new(request.Name, ItemRequest.HasNoReply(request), Binary: null) { IsQuietGet = ItemRequest.IsQuietGet(request) };
            try
            {
                await TakeRequestAsync(form.Binary?.AsText() ?? request, form);
            }
            catch (RedisException error)
            {
                await RunWaitingAsync();
                await FinishAsync(form, error.Reply);
            }

            _isNew = false;
        }

        await RunWaitingAsync();
        await _replies.FlushAsync();
    }

    private async ValueTask TakeRequestAsync(Request request, ReplyForm form)
    {
        if (request.Name == "set" && form.Binary is null
            && (client.Login.IsMissing || (_isNew && MemcachedAccess.IsLogin(client, request.Parts[^1]))))
        {
            await FinishAsync(form with { Name = "login" }, await MemcachedAccess.LoginAsync(client, request.Parts[^1]));
            return;
        }

        if (request.Count > InlineKeysMax)
            await Task.Yield();
        ItemRequest? onItems = client.Login.IsMissing ? null
            : form.Binary is { } binary ? binary.OnItem(client.Login)
            : ItemRequest.Of(request);
        if (onItems is not null)
        {
            _waiting.Enqueue(new Pending(form, onItems, Authorize(request, onItems))
            {
                OnlyReads = MemcachedAccess.Rules.GetValueOrDefault(request.Name)?.NeededBy(request) == Permissions.Read,
            });
            return;
        }

        await RunWaitingAsync();

        // As in memcached, only the binary protocol shows the version before a login.
        await FinishAsync(form, form.Binary?.Command.Name switch
        {
            BinaryCommand.ListMechanisms or BinaryCommand.Login => await MemcachedAccess.RunSaslAsync(client, form.Binary!),
            "version" => VersionLine,
            _ => await RunAloneAsync(request, request.Count - (form.HasNoReply ? 1 : 0)),
        });
    }

    private Permissions Authorize(Request request, ItemRequest? onItems) =>
        client.Login.IsRequired ? MemcachedAccess.Require(client, request, onItems) : Permissions.None;

    private ValueTask RunWaitingAsync() => client.Node.Router.RunAllAsync(StartWaiting(), TakeAsync);

    private IEnumerable<KeyOperation> StartWaiting()
    {
        while (_waiting.TryDequeue(out Pending? pending))
        {
            if ((client.Output.IsClosed || _dropsReplies) && pending.OnlyReads)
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
        if (reply.Start.SequenceEqual(ItemCommands.NeedsPrimary.Bytes.Span))
        {
            await ClaimStaleItemAsync(pending.Request);
            return;
        }

        _running.Dequeue();
        client.Node.ItemCounts.Add(pending.Request.Command, reply);

        // For the client an error is the end of the reply.
        if (pending.HasFailed)
            return;
        pending.HasFailed = reply.IsError;
        await (reply.IsError ? FinishAsync(pending.Form, reply) : ReplyAsync(pending.Form, pending.Request.Show(reply)));
        if (!reply.IsError && ++pending.Replies == pending.Request.Keys.Length)
            await FinishAsync(pending.Form, pending.Request.End);
    }

    // A user that cannot refresh the item must not take that task from the others, so it gets a miss.
    private ValueTask ClaimStaleItemAsync(ItemRequest get) => client.Login.Allows(Permissions.Write, Bucket, get.Keys[0])
        ? client.Node.Router.RunAllAsync(
            [client.OperationOf((get with { Command = ItemCommands.Get }).For(get.Keys[0]), Bucket)], TakeAsync)
        : TakeAsync(get.Command.Apply(client.Node.Store.StateOf(value: null, client.Node.Store.Now), get.For(get.Keys[0])));

    private async ValueTask<Reply> RunAloneAsync(Request request, int parts)
    {
        _ = Authorize(request, onItems: null);
        client.IsQuitting |= request.Name == "quit";
        return (request.Name, parts) switch
        {
            ("quit", _) => Reply.None,
            ("mn", 1) => MemcachedText.Line("MN"),
            ("version", _) => VersionLine,
            ("verbosity", 2) => MemcachedText.Line("OK"),
            ("stats", 1 or 2) => await ReportCommands.StatsAsync(client, request.Keyword(1)),
            ("lru_crawler", _) => await ReportCommands.DumpAsync(client, request, _replies),
            ("flush_all", 2) when request.Keyword(1) != "0" =>
                throw MemcachedText.ClientError("flush_all takes no delay in AkkaKv. Send it when the items must go."),
            ("flush_all", 1 or 2) => MemcachedText.Line((await FlushCommands.EmptyAsync(client, "flush_all", [Bucket])).UnlessError().Text),
            _ => throw MemcachedText.UnknownCommand,
        };
    }

    private ValueTask FinishAsync(ReplyForm form, Reply last)
    {
        _metrics.Record(form.Name, last, client.Node.Clock.GetElapsedTime(client.UsedAt));

        // Tools and clients read these replies up to the end of their list, and would wait past an error.
        client.IsQuitting |= form.Name is "stats" or "lru_crawler" && last.IsError && last.Text != MemcachedText.UnknownCommand.Message;
        return ReplyAsync(form, last);
    }

    private ValueTask ReplyAsync(ReplyForm form, Reply reply)
    {
        if (form.IsQuietGet && reply.IsError)
        {
            _heldError ??= reply;
            return default;
        }

        if (_heldError is { } error && !form.IsQuietGet)
            return EndFailedBatchAsync(error, form, reply);
        if (form.HasNoReply && reply.IsError)
            client.Node.ItemCounts.Add(ItemCount.UnreportedErrors);
        if (form.HasNoReply || _dropsReplies || (reply.Bytes.IsEmpty && form is not { Name: "quit", Binary: not null }))
            return default;
        if (form.Binary is not { } binary)
            return _replies.AddAsync(reply.IsError ? MemcachedText.ErrorOf(reply) : reply);

        // Dalli takes an error for the end of its quiet retrievals. It would then take the later items for those of its next requests.
        if (reply.IsError && binary.Command is { IsQuiet: true, IsRetrieval: true })
            _dropsReplies = client.IsQuitting = true;
        return _replies.AddAsync(BinaryResponse.Of(binary, reply));
    }

    // Dalli before 5.2.1 takes an error for the end of its batch, and what follows for the replies to its next requests. So the error
    // follows all values, in one write with the MN, and the connection ends. Other versions skip the error and need that MN: without it
    // they repeat the batch, some of them without a limit.
    private async ValueTask EndFailedBatchAsync(Reply error, ReplyForm form, Reply reply)
    {
        (_heldError, client.IsQuitting) = (null, true);
        await _replies.FlushAsync();
        await _replies.AddAsync(MemcachedText.ErrorOf(error));
        await ReplyAsync(form, reply);
    }

    /// <summary>The form in which a request expects its reply.</summary>
    /// <param name="Name">Its command, for the metrics.</param>
    /// <param name="Binary">Null in the text protocol.</param>
    private readonly record struct ReplyForm(string Name, bool HasNoReply, BinaryRequest? Binary)
    {
        /// <summary>Only in the text protocol.</summary>
        public bool IsQuietGet { get; init; }
    }

    private sealed record Pending(ReplyForm Form, ItemRequest Request, Permissions Needed)
    {
        public int Replies { get; set; }

        public bool OnlyReads { get; init; }

        public bool HasFailed { get; set; }
    }
}

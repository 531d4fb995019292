using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the requests of one client, and sends the replies of a pipeline together.</summary>
internal sealed class Dispatcher(RedisClient client)
{
    // Queueing a longer request, or checking its permissions, would delay the other work of an event loop.
    private const int InlineArgumentsMax = 32;

    private readonly ReplyBatch _replies = new(client.Output);
    private readonly CommandMetrics _metrics = new(client, "redis", CommandTable.ByName.ContainsKey);

    // An operator may see the slow log without a permission to read keys, values or channels.
    private readonly Func<Request, IEnumerable<string>> _showSlow = client.Login.IsRequired
        ? static request => AccessRules.ActionOf(request).Split(' ')
        : static request => Enumerable.Range(0, Math.Min(2, request.Count)).Select(request.Shown);

    private IReadOnlyList<Request> _requests = [];
    private int _next;
    private int _nextUntracked;
    private long _slowStart;

    private Pipeline Pipeline => field ??= client.Node.Router.OpenPipeline(ReplyToNextAsync);

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    public async ValueTask RunAsync(IReadOnlyList<Request> requests)
    {
        for ((_requests, _next, _nextUntracked) = (requests, 0, 0); _next < requests.Count && !client.IsQuitting;)
            await RunNextAsync();
        await FlushAsync();
    }

    // Only between commands, when each tracked read has its reply.
    private Task FlushAsync() =>
        client.Tracking is { } tracking ? client.Node.Tracker.FlushAsync(tracking, _replies) : _replies.FlushAsync();

    private ValueTask RunNextAsync()
    {
        client.UsedAt = client.Node.Clock.GetTimestamp();
        if (IsAbandonedRead(_requests[_next]))
        {
            if (_requests[_next++].Name == "exec")
                client.Transaction.Dispose();
            return default;
        }

        if (client.Tracking is { } tracking && _next >= _nextUntracked)
            _nextUntracked = TrackingCommands.Note(tracking, _requests, _next);
        int end = _next;
        while (end < _requests.Count && MayJoinRun(_next, end) && OnOneKey(_requests[end]) is { } command
            && Pipeline.TryAdd(_requests[end], command, client.Bucket, client.Options, client.Resp))
            end++;
        if (end > _next)
            return Pipeline.FinishAsync();
        if (ScriptPipeline.BeginsAt(client, _requests, _next))
            return ReplyToScriptsAsync();
        if (PublishPipeline.CountAt(client, _requests, _next) is > 1 and var messages)
            return ReplyToMessagesAsync(messages);
        if (OnOneKey(_requests[_next]) is null)
            return ReplyAloneAsync(_requests[_next++], client.UsedAt);
        return RunByRouterAsync(_next);
    }

    private ValueTask RunByRouterAsync(int first)
    {
        var run = _requests.Skip(first).TakeWhile((one, at) => MayJoinRun(first, first + at) && OnOneKey(one) is not null);
        return StrongNames.IsStrong(client.Bucket)
            ? StrongPipeline.RunAsync(client, run, ReplyToNextAsync)
            : client.Node.Router.RunAllAsync(run.Select(one => client.OperationOf(one)), ReplyToNextAsync);
    }

    // A write that needs pieces runs again after its run, so no later command may be in that run.
    private bool MayJoinRun(int first, int at) => (at == first || !WalkSteps.IsEdit(_requests[at - 1])) && !IsAbandonedRead(_requests[at]);

    // Writes that have been parsed still run, because a client need not wait for their replies.
    private bool IsAbandonedRead(Request request) => client.Output.IsClosed && (client.Transaction.IsOpen
        ? request is { Name: "exec", Count: 1 } && client.Transaction.Commands.All(static queued => OnlyReads(queued.Request))
        : OnlyReads(request));

    private static bool OnlyReads(Request request) => CommandTable.ByName.GetValueOrDefault(request.Name) is KeyCommand { Writes: false }
        || request.Name is "xread" or "sort_ro" or "eval_ro" or "evalsha_ro" or "lcs" or "kv.get"
            or "keys" or "scan" or "dbsize" or "randomkey";

    private ValueTask ReplyToNextAsync(Reply reply) => client.RepliesToSkip == 0 && StreamedReply.Replaces(_requests[_next], reply)
        ? StreamAsync(_requests[_next++])
        : LongCommands.Replace(_requests[_next], reply) ? ReplyFromPiecesAsync(_requests[_next++])
        : ReplyAsync(_requests[_next++], reply, client.UsedAt);

    private async ValueTask ReplyFromPiecesAsync(Request request)
    {
        await _replies.FlushAsync();
        await ReplyAloneAsync(request, client.UsedAt, await LongCommands.RunAsync(client, request));
    }

    // A later write of the key in this pipeline has not begun, because a read may always have to be repeated.
    private async ValueTask StreamAsync(Request request)
    {
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        Reply refusal = Reply.None;
        try
        {
            await _replies.FlushAsync();
            ValueSnapshot value = (await new LargeReads(client.Node.Api, client.Node.Gate.Responses)
                .OpenAsync(client.KeyOf(request[1]), "", client.Options with { IsCommand = true }, lease, CancellationToken.None)).Value;
            await client.Output.WriteAsync(await new StreamedReply(value, request, client.Resp).BeginAsync());
        }
        catch (RedisException error)
        {
            refusal = error.Reply;
        }
        catch (AkkaKvException failure)
        {
            refusal = RedisException.Of(failure.Error).Reply;
        }

        await ReplyAsync(request, refusal, client.UsedAt);
    }

    private async ValueTask ReplyToScriptsAsync()
    {
        foreach (Reply reply in await new ScriptPipeline(client).RunAsync(_requests.Skip(_next)))
            await ReplyAloneAsync(_requests[_next++], client.UsedAt, reply);
    }

    private async ValueTask ReplyToMessagesAsync(int count)
    {
        foreach (Reply reply in await PublishPipeline.RunAsync(client, [.. _requests.Skip(_next).Take(count)]))
            await ReplyAsync(_requests[_next++], reply, client.UsedAt);
    }

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder))]
    private async ValueTask ReplyAloneAsync(Request request, long startedAt, Reply known = default)
    {
        Reply alone = known.Bytes.IsEmpty ? await RunAloneAsync(request) : known;
        if (known.Bytes.IsEmpty && LongCommands.Replace(request, alone))
            alone = await LongCommands.RunAsync(client, request);
        using ResponseLease lease = client.Node.Gate.Responses.Open();
        Command? command = CommandTable.ByName.GetValueOrDefault(request.Name);
        bool hadEffect = request.Name is "exec" || ChannelCommands.IsUnsubscribe(request) || command is { Writes: true };
        // The wait of a blocked command is not for the slow log or the metrics.
        if (client.IsBlocked)
            (startedAt, client.IsBlocked, client.IsWaiting) = (client.Node.Clock.GetTimestamp(), false, false);
        Reply reply = client.Node.Router.Hold(alone, lease, hadEffect);

        // The subscriptions have changed, and their client could not tell messages from replies any more.
        client.IsQuitting |= reply.IsError && !alone.IsError && (ChannelCommands.IsUnsubscribe(request) || client.HeldMessages is not null);
        await ReplyAsync(request, reply, startedAt);

        // A read may be refused after all its work. Only sending shows that its client has left, which spares that work for its next reads.
        if (reply.IsError && (OnlyReads(request) || request.Name == "exec"))
            await FlushAsync();
        if (client.HeldMessages is null)
            return;
        await _replies.FlushAsync();
        client.Node.Subscriptions.Release(client);
    }

    private KeyCommand? OnOneKey(Request request) => !client.Transaction.IsOpen && !client.IsOnlySubscriber
        && CommandTable.ByName.TryGetValue(request.Name, out Command? named)
        && named is KeyCommand command && command.Fits(request) && command.HasOneKey(request)
        && Authorization.AllowsOneKey(client, command, request) ? command : null;

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private async ValueTask<Reply> RunAloneAsync(Request request)
    {
        // A web page can make a browser post commands to this port.
        client.IsQuitting |= request.Name is "post" or "host:";
        bool isQueued = client.Transaction.IsOpen
            && (request.Name is not ("exec" or "discard" or "multi" or "watch" or "quit" or "reset") || request.Discard != default);
        try
        {
            RefuseDiscarded(request);
            if ((isQueued || client.Login.IsRequired) && request.Count > InlineArgumentsMax)
                await Task.Yield();
            if (!isQueued && Authorization.IsHiddenTieBreaker(client, request))
                return client.Resp.Null;
            Authorization.Require(client, request);
            Command command = CommandTable.Find(request);
            if (isQueued)
                return TransactionCommands.Queue(client, command, request);
            if (client.IsOnlySubscriber && !ChannelCommands.IsForSubscribers(request))
                return Reply.Error($"ERR Can't execute '{request.Name}': only (P)(UN)SUBSCRIBE / PING / QUIT / RESET are allowed now");
            if (!MayRunInline(command, request))
                await Task.Yield();
            // Confirmations go directly to the output, and earlier replies must not wait with a blocked command.
            client.IsBlocked = command is KeyCommand { TimeoutIndex: not 0 } or NodeCommand { MayWait: true };
            if (client.IsBlocked)
                await FlushAsync();
            return await (command switch
            {
                KeyCommand { Attempts: not null } pop => BlockingCommands.RunAsync(client, pop, request),
                // The user has gained the permission between the two checks.
                KeyCommand one when one.HasOneKey(request) => client.Node.Router.RunAsync(client.OperationOf(request)),
                KeyCommand { Writes: false } read => SnapshotReads.RunAsync(client, read, request),
                KeyCommand each => MultiKeyCommands.RunAsync(client, each, request),
                _ => ((NodeCommand)command).RunAsync(client, request),
            });
        }
        catch (RedisException error)
        {
            if (isQueued)
                client.Transaction.Fail();
            return error.Reply;
        }
    }

    // The others may take long or wait for a lock, and this may be an event loop or the thread that polls all sockets.
    // A small write or script only begins a transaction here, and its executor runs it on an event loop anyway.
    private static bool MayRunInline(Command command, Request request) => request.Name switch
    {
        "ping" or "select" or "multi" or "exec" => true,
        "mget" or "exists" => request.Count <= SnapshotReads.InlineKeysMax,
        "eval" or "evalsha" => request.Bytes <= ResponseBudget.SmallBytes,
        _ => command is KeyCommand { Writes: true } && request.Bytes <= ResponseBudget.SmallBytes,
    };

    private void RefuseDiscarded(Request request)
    {
        if (request.Discard == DiscardCause.None)
            return;
        client.Transaction.HasFailedWatch |= request.Name == "watch";
        throw request.Discard == DiscardCause.NoMemory
            ? RedisException.Of(client.Node.Gate.TooManyBytes())
            : RedisException.CommandTooLarge(client.Node.RequestBytesMax, client.Node.Api.Limits.ValueBytesMax);
    }

    private ValueTask ReplyAsync(Request request, Reply reply, long startedAt)
    {
        TimeSpan time = client.Node.Clock.GetElapsedTime(startedAt);
        _metrics.Record(request.Name, reply, time);
        if (!client.Node.Monitors.Value!.IsEmpty)
            MonitorCommand.Show(client, request);

        // The replies behind a slow one are late too. Recording them all would add work when the node is busiest.
        if (startedAt != _slowStart && client.Node.SlowLog.TryRecord(client, request, time, _showSlow))
            _slowStart = startedAt;
        if (client.RepliesToSkip > 0)
        {
            client.RepliesToSkip--;
            if (reply.IsError || !ChannelCommands.IsUnsubscribe(request))
                return default;
        }

        return _replies.AddAsync(reply);
    }
}

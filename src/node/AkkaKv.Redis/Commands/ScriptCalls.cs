using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Scripting;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the commands of a script in its client's transaction, with that client's permissions.</summary>
internal sealed class ScriptCalls(RedisClient client, LockAccess locks, bool isReadOnly)
{
    /// <summary>For the <see cref="KeyForecast"/>: the keys of its commands, up to one more than that takes. Null keeps none.</summary>
    public HashSet<byte[]>? Used { get; init; }

    /// <summary>Null unless the client may cache what the script reads.</summary>
    public ClientTracking? Tracking { get; init; }

    /// <inheritdoc cref="ScriptRun.Call"/>
    public ValueTask<Reply> Run(Request request, RespVersion resp) => RunAsync(request, resp, needsReply: true);

    /// <inheritdoc cref="ScriptRun.CallUnread"/>
    public ValueTask<Reply> RunUnread(Request request, RespVersion resp) => RunAsync(request, resp, needsReply: false);

    private async ValueTask<Reply> RunAsync(Request request, RespVersion resp, bool needsReply)
    {
        bool isOnLock = locks.Allows(request);
        if (RefusalOf(request, isOnLock) is { } refusal)
            return Reply.Error(refusal);
        client.Resp = resp;
        if (OnEmptyName(request) is { } absent)
            return absent;
        if (Tracking is { } tracking)
            TrackingCommands.NoteCall(tracking, request);
        if (!needsReply && !isOnLock && Atomic.TryDefer(client, request))
            return 0;
        Reply reply =
            await (needsReply && request.Name is "publish" or "spublish" ? PublishAsync(request) : Atomic.CallAsync(client, request));
        return isOnLock ? locks.Filter(request, reply) : reply;
    }

    /// <inheritdoc cref="ScriptRun.Allows"/>
    public bool? Allows(Request request) => Allows(client, request);

    /// <inheritdoc cref="ScriptRun.Allows"/>
    public static bool? Allows(RedisClient client, Request request) =>
        CommandTable.ByName.TryGetValue(request.Name, out Command? command) && command.Fits(request)
            ? Authorization.Allows(client, command, request)
            : null;

    // Libraries pass an empty name for a key that they do not need, and some then read or delete it. No such key can exist.
    private Reply? OnEmptyName(Request request)
    {
        if (request.Parts is not [_, [], ..] || CommandTable.Find(request) is not KeyCommand command || !command.HasOneKey(request))
            return default(Reply?);
        KeyState absent = client.Node.Store.StateOf(value: null, client.Running!.Now);
        absent.Resp = client.Resp;
        Reply reply = command.Apply(absent, request);
        return absent.IsChanged ? default(Reply?) : reply;
    }

    // The message follows the commit, so the script gets the number of the present subscribers.
    private async ValueTask<Reply> PublishAsync(Request request) => await Atomic.CallAsync(client, request) is { IsError: true } refusal
        ? refusal
        : await client.Node.Channels.CountReceiversAsync(new(request[1], request.Name == "publish" ? TopicKind.Channel : TopicKind.Shard));

    // The others change the connection, or have an effect that an abort could not undo.
    private static bool IsForScripts(Command command) => command switch
    {
        { Name: "eval" or "evalsha" or "eval_ro" or "evalsha_ro" } => false,
        KeyCommand { TimeoutIndex: -1 } => false, // Redis 7.0 allows only BLMPOP and BZMPOP.
        KeyCommand or NodeCommand { JoinsTransaction: true } => true,
        _ => command.Name is "ping" or "echo" or "time" or "select" or "info" or "command" or "cluster" or "id.next"
            or "publish" or "spublish" or "pubsub" or "keys" or "scan" or "randomkey" or "dbsize" or "flushdb" or "flushall",
    };

    private string? RefusalOf(Request request, bool isOnLock)
    {
        if (CommandTable.IsOnlyInRedis(request.Name))
            throw RedisException.Refused($"AkkaKv has no command '{request.Shown(0)}', so the script has changed nothing.");
        if (!CommandTable.ByName.TryGetValue(request.Name, out Command? command))
            return "ERR Unknown Redis command called from script";
        if (!command.Fits(request))
            return "ERR Wrong number of args calling Redis command from script";
        if (!IsForScripts(command))
            return "ERR This Redis command is not allowed from script";
        if (isReadOnly && (command.Writes || command.Name is "publish" or "spublish"))
            return "ERR Write commands are not allowed from read-only scripts.";
        try
        {
            if (locks.Hidden is { } hidden)
                Authorization.Require(client, hidden);
            if (!isOnLock)
                Authorization.Require(client, request);
            Used?.UnionWith(command.KeysOf(request).Take(KeyForecast.KeysMax + 1 - Used.Count));
            return request.Name is "xread" or "xreadgroup" && new StreamRead(request).Timeout is not null
                ? $"ERR {request.Shown(0)} command is not allowed with BLOCK option from scripts"
                : null;
        }
        catch (RedisException refused)
        {
            return refused.Message;
        }
    }
}

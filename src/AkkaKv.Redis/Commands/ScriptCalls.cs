using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Legacy;
using AkkaKv.Redis.Scripting;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the commands of a script in its client's transaction, with that client's permissions.</summary>
internal sealed class ScriptCalls(RedisClient client, Script script, bool isReadOnly)
{
    /// <inheritdoc cref="ScriptRun.Call"/>
    public Reply Run(Request request, RespVersion resp)
    {
        if (RefusalOf(request) is { } refusal)
            return Reply.Error(refusal);
        client.Resp = resp;
        ValueTask<Reply> call = Atomic.CallAsync(client, request);

        // This is the script's own thread, and Lua cannot yield from every place.
        return call.IsCompleted ? call.Result : call.AsTask().GetAwaiter().GetResult();
    }

    /// <inheritdoc cref="ScriptRun.Allows"/>
    public bool? Allows(Request request) => CommandTable.ByName.TryGetValue(request.Name, out Command? command) && command.Fits(request)
        ? Authorization.Allows(client, command, request)
        : null;

    // The others change the connection, or have an effect that an abort could not undo.
    private static bool IsForScripts(Command command) => command switch
    {
        { Name: "eval" or "evalsha" or "eval_ro" or "evalsha_ro" } => false,
        KeyCommand or NodeCommand { JoinsTransaction: true } => true,
        _ => command.Name is "ping" or "echo" or "time" or "select" or "info" or "command" or "cluster" or "id.next"
            or "publish" or "spublish" or "pubsub" or "keys" or "scan" or "randomkey" or "dbsize",
    };

    private string? RefusalOf(Request request)
    {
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
            if (!IsOnOwnLock(request))
                Authorization.Require(client, request);
            return null;
        }
        catch (RedisException refused)
        {
            return refused.Message;
        }
    }

    private bool IsOnOwnLock(Request request) => LockGrants.Covers(script.Sha) && StrongNames.IsStrong(client.Bucket)
        && client.Login.Allows(Permissions.Write, client.Bucket, request[1]);
}

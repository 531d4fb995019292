using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Scripting;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Commands;

/// <summary>A script runs as one transaction, or as one operation of its only key. Only its effects are replicated. See ADR 100.</summary>
internal static class ScriptCommands
{
    public static NodeCommand[] All =>
    [
        Of("eval") with { Writes = true }, Of("evalsha") with { Writes = true }, Of("eval_ro"), Of("evalsha_ro"),
        new("script", -2, ManageAsync),
    ];

    /// <summary>The keys that a call of a script will probably use.</summary>
    /// <exception cref="RedisException">The call is malformed, or its script unknown.</exception>
    public static async ValueTask<List<EntryKey>> LikelyKeysAsync(RedisClient client, Request request) =>
        LikelyKeysOf(client, await ScriptOfAsync(client.Node.Scripts, request), KeysOf(request));

    private static NodeCommand Of(string name) => new(name, -3, EvaluateAsync) { FindKeys = KeysOf, JoinsTransaction = true };

    private static byte[][] KeysOf(Request request) => request.Integer(2) switch
    {
        < 0 => throw new RedisException("ERR Number of keys can't be negative"),
        var count when count > request.Count - 3 => throw new RedisException("ERR Number of keys can't be greater than number of args"),
        var count => request.Parts[3..(3 + (int)count)],
    };

    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    private static async ValueTask<Reply> EvaluateAsync(RedisClient client, Request request)
    {
        (byte[][] keys, NodeScripts scripts) = (KeysOf(request), client.Node.Scripts);
        Script script = await ScriptOfAsync(scripts, request);
        bool isReadOnly = request.Name is "eval_ro" or "evalsha_ro";
        if (isReadOnly && script.Writes is true)
            throw new RedisException("ERR Can not execute a script with write flag using *_ro command.");
        isReadOnly |= script.Writes is false;
        if (!isReadOnly && KeyScriptSender.MayTry(client, script, keys)
            && await KeyScriptSender.TryRunAsync(client, script, request) is { Bytes.IsEmpty: false } done)
            return done;
        return await TransactAsync(client, request, script, keys, isReadOnly);
    }

    private static ValueTask<Reply> TransactAsync(RedisClient client, Request request, Script script, byte[][] keys, bool isReadOnly)
    {
        byte[][] arguments = request.Parts[(3 + keys.Length)..];
        return client.Running is { } running
            ? RunAsync(running)
            : new Attempts(client, FirstKeysOf(client, script, keys)) { RunsLua = true, Program = (ProgramKind.Command, [request]) }
                .RunAsync(RunAsync);

        async ValueTask<Reply> RunAsync(KeyTransaction transaction)
        {
            (int database, RespVersion resp) = (client.Database, client.Resp);
            var locks = new LockAccess(client, keys, arguments);
            var calls = new ScriptCalls(client, locks, isReadOnly)
            {
                Used = script.Forecast.WantsLesson() ? new(BytesComparer.Instance) : null,
                Tracking = client.Tracking?.Scripts.Contains(request) is true ? client.Tracking : null,
            };
            var run = new ScriptRun(script, keys, arguments, resp)
            {
                Call = calls.Run,
                CallUnread = calls.RunUnread,
                Allows = calls.Allows,
            };
            try
            {
                Reply reply = await client.Node.Scripts.Runner.RunAsync(run);
                if (calls.Used is { } used)
                    script.Forecast.Learn(keys, used);
                return locks.Check(reply);
            }
            catch (RedisException stopped)
            {
                throw transaction.Fail(stopped);
            }
            finally
            {
                (client.Database, client.Resp) = (database, resp);
            }
        }
    }

    private static async ValueTask<Script> ScriptOfAsync(NodeScripts scripts, Request request) => request.Name is "eval" or "eval_ro"
        ? await scripts.CompileAsync(request[1])
        : await scripts.FindAsync(request.Keyword(1)) ?? throw new RedisException("NOSCRIPT No matching script. Please use EVAL.");

    // Each node has a forecast of its own. They all begin with the same key, so that the calls meet at its leader.
    private static List<EntryKey> LikelyKeysOf(RedisClient client, Script script, byte[][] declared)
    {
        var keys = new List<EntryKey>(declared.Length);
        if (declared is [var first, ..] && MayHold(client, first))
            keys.Add(client.KeyOf(first));
        foreach (byte[] key in script.Forecast.Predict(declared))
        {
            if (key != declared[0] && MayHold(client, key))
                keys.Add(client.KeyOf(key));
        }

        return keys;
    }

    // A script runs at the leader of its first key, where a command takes no round trip. Its hash serves as that key if it has none.
    private static List<EntryKey> FirstKeysOf(RedisClient client, Script script, byte[][] declared) =>
        declared is [] && script.MayFindKeys
            ? [EntryKey.FromText(client.Bucket, script.Sha)]
            : LikelyKeysOf(client, script, declared);

    // Libraries pass an empty name for a key that they do not need.
    public static bool MayHold(RedisClient client, byte[] key) => key.Length is > 0 and <= EntryKey.StoredNameBytesMax
        && (client.Login.Allows(Permissions.Read, client.Bucket, key) || client.Login.Allows(Permissions.Write, client.Bucket, key));

    private static async ValueTask<Reply> ManageAsync(RedisClient client, Request request)
    {
        NodeScripts scripts = client.Node.Scripts;
        switch (request.Keyword(1), request.Count)
        {
            case ("load", 3):
                return (await scripts.LoadAsync(request[2])).Sha;
            case ("exists", > 2 and < 1024):
                var found = new List<Reply>();
                for (int at = 2; at < request.Count; at++)
                    found.Add(await scripts.FindAsync(request.Keyword(at)) is null ? 0 : 1);
                return Reply.Array(found);
            case ("flush", 2 or 3) when request.Keyword(2) is "" or "sync" or "async":
                client.Login.AuditChange("SCRIPT FLUSH", "Removes the scripts of all reachable nodes.");
                await scripts.FlushAsync();
                return Reply.Ok;
            case ("kill", 2):
                int killed = await scripts.KillAsync();
                client.Login.AuditChange("SCRIPT KILL", $"Scripts stopped: {killed}.");
                return killed > 0 ? Reply.Ok : Reply.Error("NOTBUSY No scripts in execution right now.");
            default:
                throw RedisException.Subcommand(request);
        }
    }
}

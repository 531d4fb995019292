using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs a single command that is too long for one step as a transaction of many. See ADR 113.</summary>
internal static class LongCommands
{
    /// <summary>True when an owner has left a command to this class.</summary>
    public static bool Replace(Request request, Reply reply) => RedisException.IsAboutPieces(reply) && WalkSteps.MayBeLong(request);

    /// <returns>Its reply or its error.</returns>
    public static ValueTask<Reply> RunAsync(RedisClient client, Request request) => Atomic.ReplyOfAsync(async () =>
    {
        EntryKey[] keys = [.. CommandTable.KeysIn(request).Select(client.KeyOf).Distinct()];
        var attempts = new Attempts(client, keys) { UsesPieces = true };
        try
        {
            return await attempts.RunAsync(_ => Atomic.CallAsync(client, request));
        }
        catch (RedisException error) when (error.Refusal is not null && keys.Length == 1 && !CommandTable.Find(request).Writes)
        {
            // Unlike a transaction, a read of one key holds nothing, and the rule may let it run without a majority.
            return await client.Node.Router.RunAsync(client.OperationOf(request) with { RunsWhole = true });
        }
    });
}

using System.Collections.Frozen;
using System.Security.Cryptography;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Recognizes the scripts of some lock clients by their SHA-1, and runs a command in their place. There is no Lua.</summary>
internal static class ScriptCommands
{
    private static readonly FrozenDictionary<string, string> CommandsBySha = new Dictionary<string, string>(StringComparer.Ordinal)
    {
        // DistributedLock.Redis 1.1
        ["2e47b373b4dbd63ee966d2eb9fe24ed6a138ad4e"] = LockCommands.Release,
        ["e95849a1757fe494b3c802dc09b717d0c074eb21"] = LockCommands.Renew,

        // The Lock of redis-py
        ["c3f8721cbb97f72bc19e972846bd7aaf91901658"] = LockCommands.Release,
        ["1cac51482acf5858da00f6d685d68f886cd6b6b2"] = LockCommands.Renew,
        ["a4e8783852e6b949f9ef3a97212805108459a890"] = LockCommands.Extend,

        // Redlock 5 for Node.js
        ["96da70f7716f27d278a5218544df37fd8b0a5e4c"] = LockCommands.Acquire,
        ["e4612211c9f8f51c257e26e056b0a654b3187242"] = LockCommands.Release,
        ["aed6f382e410db8ba7926d4e5e9aab410bf2a78a"] = LockCommands.Renew,
    }.ToFrozenDictionary(StringComparer.Ordinal);

    public static NodeCommand[] All =>
    [
        new("eval", -3, static (client, request) => RunAsync(client, request, ShaOf(request[1]))) { KeyCountIndex = 2, Writes = true },
        new("evalsha", -3, static (client, request) => RunAsync(client, request, request.Keyword(1))) { KeyCountIndex = 2, Writes = true },
        NodeCommand.Immediate("script", -3, Describe),
    ];

    private static RedisException Unknown =>
        new("ERR AkkaKv runs no scripts, except those of the lock clients in its docs/concepts/strong.md. Use WATCH and MULTI.");

#pragma warning disable CA5350 // The protocol names scripts by SHA-1.
    private static string ShaOf(byte[] script) => Convert.ToHexStringLower(SHA1.HashData(script));
#pragma warning restore CA5350

    private static ValueTask<Reply> RunAsync(RedisClient client, Request request, string sha)
    {
        Request command = Request.Of(CommandsBySha.GetValueOrDefault(sha) ?? throw Unknown, request.Parts[3..]);
        if (!StrongNames.IsStrong(client.Bucket))
            throw new RedisException("ERR a lock is safe only in a strong database. Select one of 16 to 31.");
        return request.Integer(2) == 1 && KeyCommand.ByName[command.Name].Fits(command)
            ? client.Node.Router.RunAsync(client.OperationOf(command))
            : throw new RedisException("ERR the script of a lock must have one key, and its usual arguments");
    }

    private static Reply Describe(RedisClient client, Request request) => (request.Keyword(1), request.Count) switch
    {
        ("load", 3) => ShaOf(request[2]) is var sha && CommandsBySha.ContainsKey(sha) ? sha : throw Unknown,
        ("exists", < 1024) => Reply.Array(
            [.. Enumerable.Range(2, request.Count - 2).Select(at => CommandsBySha.ContainsKey(request.Keyword(at)) ? 1 : 0)]),
        _ => throw RedisException.Subcommand(request),
    };
}

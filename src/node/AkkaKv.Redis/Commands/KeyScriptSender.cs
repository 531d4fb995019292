using System.Runtime.CompilerServices;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Scripting;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Commands;

/// <summary>Sends a script on one key to its leader as one ordered operation, which needs no transaction. See ADR 134.</summary>
internal static class KeyScriptSender
{
    // A larger operation would take those that travel with it to the connection for large messages.
    private const int RequestBytesMax = 16 << 10;

    private static readonly byte[] ByHash = "evalsha"u8.ToArray();

    /// <summary>False for a call that is known to need a transaction.</summary>
    /// <remarks>Only a transaction tells a watcher whether the script has set an expiry.</remarks>
    public static bool MayTry(RedisClient client, Script script, byte[][] keys) =>
        client is { Running: null, Forwarded: null, Node.Commands.IsWatched: false }
        && keys is [var key] && key.Length <= client.Node.Gate.Limits.KeyBytesMax && ScriptCommands.MayHold(client, key)
        && !StrongNames.IsStrong(client.Bucket) && !script.Forecast.ExpectsDerivedKeys && script.Declines.MayTry();

    /// <returns>No reply when the script has had no effect, and must run as a transaction.</returns>
    /// <exception cref="RedisException">The node is busy, or the outcome is unknown.</exception>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public static async ValueTask<Reply> TryRunAsync(RedisClient client, Script script, Request request)
    {
        Request call = request.Name == "evalsha" ? request : new([ByHash, Encoding.ASCII.GetBytes(script.Sha), .. request.Parts.AsSpan(2)]);
        if (call.Bytes > RequestBytesMax || ProgramCodec.Encode(client, ProgramKind.Command, [call]) is not { IsEmpty: false } program)
            return Reply.None;
        Request step = ScriptStep.RequestOf(call[3], program.ToArray());
        PipelinedCommand[] run = [new(call[3], step.Parts) { Parsed = step }];
        using (client.Node.Admit())
            await client.Node.Commands.RunAllAsync(client.Bucket, run, isResp3: false, client.Options);
        if (run[0].Error is { Outcome: KvOutcome.Indeterminate } unknown)
            throw RedisException.Of(unknown);
        if (run[0].SiblingsReplaced > 0)
            client.Node.Store.CountReplaced(run[0].SiblingsReplaced);
        Reply reply = run[0] is { Error: null, Reply: { IsEmpty: false } bytes } ? ScriptStep.Unpack(new Reply(bytes)) : Reply.None;

        // A held key says nothing about the script's other keys.
        if (run[0].Error is null)
            script.Declines.Note(isDeclined: reply.Bytes.IsEmpty);
        return reply;
    }
}

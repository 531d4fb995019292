using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Scripting;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs scripts on one key for the leaders of this node, within their handlers. See ADR 134.</summary>
/// <remarks>
/// It declines all that is unusual: another key, a message, a missing permission, a long run. The transaction that follows then gives
/// the reply, the audit entry and the limits that such a script gets.
/// </remarks>
internal sealed class KeyScriptHost(RedisNode node)
{
    // A run never waits, so there is at most one for each event loop.
    private readonly ConcurrentQueue<RedisClient> _idle = new();

    /// <inheritdoc cref="KeyScriptRunner"/>
    public KeyScriptResult Run(byte[] program, KeyScriptCall call)
    {
        long began = node.Clock.GetTimestamp();
        RedisClient client = _idle.TryDequeue(out RedisClient? idle) ? idle : new RedisClient(id: 0, node, new DefaultConnectionContext());
        Reply reply;
        try
        {
            reply = Run(client, program, call);
        }
        catch (RedisException)
        {
            reply = Reply.None;
        }
        finally
        {
            _idle.Enqueue(client);
        }

        return new(reply.Bytes, node.Clock.GetElapsedTime(began) / node.Scripts.Runner.Options.InlineTimeMax);
    }

    private static ValueTask<Reply> Call(RedisClient client, byte[] key, Request request, RespVersion resp, KeyScriptCall call)
    {
        if (ScriptCalls.Allows(client, request) is not true)
            throw RedisException.NeedsTransaction;
        return CommandTable.Find(request) switch
        {
            KeyCommand { TimeoutIndex: 0 } one when IsShortOn(key, one, request) => new(new Reply(call(request.Parts, resp.IsThree))),
            NodeCommand { Name: "time" } time => time.RunAsync(client, request),
            _ => throw RedisException.NeedsTransaction,
        };
    }

    private static bool IsShortOn(byte[] key, KeyCommand command, Request request) =>
        command.HasOneKey(request) && request[command.Keys.First].AsSpan().SequenceEqual(key) && !KeyOperation.TakesLong(request);

    private Reply Run(RedisClient client, byte[] program, KeyScriptCall call)
    {
        if (ProgramCodec.Decode(program, client) is not (ProgramKind.Command, [{ Parts: [_, _, _, var key, .. var arguments] } request])
            || node.Scripts.Cache.Find(request.Keyword(1)) is not { } script)
            return Reply.None;
        return node.Scripts.Runner.TryRunAtOnce(new ScriptRun(script, [key], arguments, client.Resp)
        {
            Call = (command, resp) => Call(client, key, command, resp, call),
            Allows = command => ScriptCalls.Allows(client, command),
        });
    }
}

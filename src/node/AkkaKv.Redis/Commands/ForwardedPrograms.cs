using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Commands;

/// <summary>Runs the transactions of other nodes' clients, as those of a client without a connection. See ADR 103.</summary>
internal sealed class ForwardedPrograms(RedisNode node)
{
    private const int IdleClientsMax = 256;

    private readonly ConcurrentQueue<RedisClient> _idle = new();

    /// <inheritdoc cref="ProgramRunner"/>
    [AsyncMethodBuilder(typeof(ReusingTaskBuilder<>))]
    public async ValueTask<(ProgramOutcome Outcome, ReadOnlyMemory<byte> Result)> RunAsync(ForwardedProgram program)
    {
        RedisClient client = _idle.TryDequeue(out RedisClient? idle) ? idle : new RedisClient(id: 0, node, new DefaultConnectionContext());
        client.Forwarded = program.Options;
        try
        {
            using var memory = new RequestMemory(node.Gate);
            memory.Resize(program.Body.Length);
            Reply reply = node.Stopping.IsCancellationRequested ? Reply.None : await RunAsync(client, program.Body);
            return (reply.Bytes.IsEmpty ? ProgramOutcome.Declined : ProgramOutcome.Done, reply.Bytes);
        }
        catch (RedisException error)
        {
            // An error before the attempt, such as an unknown script, is one of this node.
            return error.Refusal?.Code == KvErrorCode.PreconditionFailed ? (ProgramOutcome.Conflict, default)
                : error.Refusal is not null || client.Forwarded is not null ? (ProgramOutcome.Declined, default)
                : error.IsIndeterminate ? (ProgramOutcome.Unknown, default)
                : (ProgramOutcome.Done, error.Reply.Bytes);
        }
        finally
        {
            if (_idle.Count < IdleClientsMax)
                _idle.Enqueue(client);
        }
    }

    /// <returns>No reply for a program that this node cannot run.</returns>
    private static ValueTask<Reply> RunAsync(RedisClient client, ReadOnlyMemory<byte> body) => ProgramCodec.Decode(body, client) switch
    {
        (ProgramKind.Command, [var request]) => CommandTable.Find(request) switch
        {
            KeyCommand command => MultiKeyCommands.RunAsync(client, command, request),
            NodeCommand { JoinsTransaction: true } script => script.RunAsync(client, request),
            _ => new(Reply.None),
        },
        (ProgramKind.Scripts, var scripts) => new ScriptPipeline(client).RunTogetherAsync(scripts),
        (ProgramKind.Exec, [var keys, ..] all) => new ExecRun(
            client,
            ProgramCodec.KeysOf(keys),
            [.. all.Skip(1).Select(request => new QueuedCommand(CommandTable.Find(request), request, client.Database))]).RunAsync(),
        _ => new(Reply.None),
    };
}

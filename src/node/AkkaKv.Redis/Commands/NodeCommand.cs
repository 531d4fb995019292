using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>A command about the connection, the node or several keys. It starts when all earlier ones of its client have ended.</summary>
internal sealed record NodeCommand(string Name, int Arity, Func<RedisClient, Request, ValueTask<Reply>> RunAsync) : Command(Name, Arity)
{
    /// <summary>It uses its keys through <see cref="Atomic"/>, so it runs in its place among the commands of an EXEC.</summary>
    public bool JoinsTransaction { get; init; }

    /// <summary>It may block, or write to the output itself. So the replies before it are sent first.</summary>
    public bool MayWait { get; init; }

    public static NodeCommand Immediate(string name, int arity, Func<RedisClient, Request, Reply> run) =>
        new(name, arity, (client, request) => new ValueTask<Reply>(run(client, request)));
}

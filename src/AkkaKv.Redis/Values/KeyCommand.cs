using System.Collections.Frozen;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Values;

/// <summary>A command as a pure function of one key. With several keys, as DEL may have, it runs once for each.</summary>
internal sealed record KeyCommand(string Name, int Arity, Func<KeyState, Request, Reply> Run) : Command(Name, Arity)
{
    public static FrozenDictionary<string, KeyCommand> ByName { get; } = new[]
    {
        StringCommands.All, NumberCommands.All, BitCommands.All, GenericCommands.All, ExpiryCommands.All, HashCommands.All,
        ListCommands.All, ItemCommands.All,
    }.SelectMany(static group => group).ToFrozenDictionary(static command => command.Name, StringComparer.Ordinal);

    /// <summary>Makes one reply from those of several keys.</summary>
    public Func<IReadOnlyList<Reply>, Reply> Combine { get; init; } = static replies => replies.Sum(static reply => reply.Number);

    /// <summary>A step of other commands, which clients cannot send.</summary>
    public bool IsInternal { get; init; }

    /// <summary>True for a request whose effect and reply do not depend on the key's value.</summary>
    public Func<Request, bool> Overwrites { get; init; } = static _ => false;

    public static KeyCommand Read(string name, int arity, Func<KeyState, Request, Reply> run) => new(name, arity, run) { Keys = (1, 1, 1) };

    public static KeyCommand Write(string name, int arity, Func<KeyState, Request, Reply> run) =>
        Read(name, arity, run) with { Writes = true };

    public bool HasOneKey(Request request) => Keys.Last > 0 || request.Count == 1 + Keys.Step;

    /// <summary>One request for each key.</summary>
    public IEnumerable<Request> Split(Request request) => request.Parts.Skip(1).Chunk(Keys.Step).Select(parts => Request.Of(Name, parts));

    /// <summary>Runs the command. Its error is a reply like any other.</summary>
    public Reply Apply(KeyState key, Request request)
    {
        try
        {
            return Run(key, request);
        }
        catch (RedisException error)
        {
            return error.Reply;
        }
    }
}

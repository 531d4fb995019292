using System.Buffers;
using System.Collections.Frozen;
using System.Text;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>Finds a key of the request by its name. A name that appears twice has one state.</summary>
internal delegate KeyState KeyLookup(byte[] name);

/// <summary>A command as a pure function of its keys.</summary>
/// <param name="Run">Null when the command needs all its keys at once. With several keys, as DEL may have, it runs once for each.</param>
internal sealed record KeyCommand(string Name, int Arity, Func<KeyState, Request, Reply>? Run) : Command(Name, Arity)
{
    // The longest time of a timer.
    private const double TimeoutSecondsMax = 4_000_000;

    private static readonly FrozenSet<string> StringNames = new[]
    {
        StringCommands.All, BitCommands.All, HyperLogLogCommands.All, ItemCommands.All,
    }.SelectMany(static group => group).Select(static command => command.Name).ToFrozenSet(StringComparer.Ordinal);

    public static FrozenDictionary<string, KeyCommand> ByName { get; } = new[]
    {
        StringCommands.All, NumberCommands.All, BitCommands.All, GenericCommands.All, ExpiryCommands.All, HashCommands.All,
        FieldExpiryCommands.All, ListCommands.All, PopCommands.All, SetCommands.All, SortedSetCommands.All, SamplingCommands.All,
        CombiningCommands.All, HyperLogLogCommands.All, ItemCommands.All, TransactionSteps.All, LockCommands.All,
        StreamCommands.All, BitFieldCommands.All, BitOperationCommands.All, PieceSteps.All, DumpCommands.All, GeoCommands.All,
        WalkSteps.All, ScriptStep.All,
    }.SelectMany(static group => group).ToFrozenDictionary(static command => command.Name, StringComparer.Ordinal);

    /// <summary>Takes the place of <see cref="Run"/>. It runs on the leader of its first key.</summary>
    public Func<KeyLookup, Request, Reply>? RunOnAll { get; private init; }

    /// <summary>Makes one reply from those of several keys.</summary>
    public Func<IReadOnlyList<Reply>, Reply> Combine { get; init; } = static replies => replies.Sum(static reply => reply.Number);

    /// <summary>A step of other commands, which clients cannot send.</summary>
    public bool IsInternal { get; init; }

    /// <summary>True for a request whose effect and reply do not depend on the key's value.</summary>
    public Func<Request, bool> Overwrites { get; init; } = static _ => false;

    /// <summary>For a pop from one of several keys: a request for each, so that the leader of that key runs it.</summary>
    public Func<Request, IEnumerable<Request>>? Attempts { get; init; }

    /// <summary>The position of the seconds for which the command waits for an element; -1 for the last, 0 when it never waits.</summary>
    public int TimeoutIndex { get; init; }

    private static FrozenDictionary<string, KeyCommand>.AlternateLookup<ReadOnlySpan<char>> ByLetters { get; } =
        ByName.GetAlternateLookup<ReadOnlySpan<char>>();

    /// <summary>The command of a name in any case; null for none.</summary>
    public static KeyCommand? Find(ReadOnlySpan<byte> name)
    {
        Span<char> letters = stackalloc char[32];
        return Ascii.ToLower(name, letters, out int length) == OperationStatus.Done
            && ByLetters.TryGetValue(letters[..length], out KeyCommand? command) ? command : null;
    }

    public static KeyCommand Read(string name, int arity, Func<KeyState, Request, Reply> run) => new(name, arity, run) { Keys = (1, 1, 1) };

    public static KeyCommand Write(string name, int arity, Func<KeyState, Request, Reply> run) =>
        Read(name, arity, run) with { Writes = true };

    public static KeyCommand Read(string name, int arity, Func<KeyLookup, Request, Reply> run, (int, int, int) keys) =>
        new(name, arity, Run: null) { RunOnAll = run, Keys = keys };

    public static KeyCommand Write(string name, int arity, Func<KeyLookup, Request, Reply> run, (int, int, int) keys) =>
        Read(name, arity, run, keys) with { Writes = true };

    /// <summary>True for a command that needs a plain value, which is always read whole.</summary>
    public static bool ReadsString(Request request) => StringNames.Contains(request.Name);

    /// <summary>True for a request that is one operation of one key.</summary>
    public bool HasOneKey(Request request) => Run is null
        ? request.Count == 2 && Name == "pfcount"
        : Keys.Last > 0 || request.Count == 1 + Keys.Step;

    /// <summary>One request for each key.</summary>
    public Request[] Split(Request request)
    {
        var all = new Request[(request.Count + Keys.Step - 2) / Keys.Step];
        byte[] name = Encoding.ASCII.GetBytes(Name);
        for (int at = 0, first = 1; at < all.Length; at++, first += Keys.Step)
            all[at] = new Request([name, .. request.Parts.AsSpan(first, Math.Min(Keys.Step, request.Count - first))]) { Name = Name };
        return all;
    }

    /// <summary>Runs a request with one key. Its error is a reply like any other.</summary>
    public Reply Apply(KeyState key, Request request)
    {
        try
        {
            return ApplyOrRefuse(key, request);
        }
        catch (RedisException error)
        {
            return error.Reply;
        }
    }

    /// <summary>Runs a request with one key. An error that Redis has too is its reply.</summary>
    /// <exception cref="RedisException">The error <see cref="RedisException.EndsTransaction"/>.</exception>
    public Reply ApplyOrRefuse(KeyState key, Request request)
    {
        try
        {
            return Run is { } run ? run(key, request) : Apply(Only(key), request);
        }
        catch (RedisException error) when (!error.EndsTransaction)
        {
            return error.Reply;
        }
    }

    /// <summary>Runs a request that needs all its keys at once. Its error is a reply like any other.</summary>
    /// <exception cref="RedisException">The error <see cref="RedisException.EndsTransaction"/>.</exception>
    public Reply Apply(KeyLookup keys, Request request)
    {
        try
        {
            _ = TimeoutOf(request);
            return RunOnAll!(keys, request);
        }
        catch (RedisException error) when (!error.EndsTransaction)
        {
            return error.Reply;
        }
    }

    /// <summary>The time for which a request waits for an element.</summary>
    /// <exception cref="RedisException">The timeout is no number, or negative.</exception>
    public TimeSpan TimeoutOf(Request request) => TimeoutIndex == 0
        ? TimeSpan.Zero
        : Score.Parse(request[(request.Count + TimeoutIndex) % request.Count], "ERR timeout is not a float or out of range") switch
        {
            < 0 => throw new RedisException("ERR timeout is negative"),
            0 or > TimeoutSecondsMax => Timeout.InfiniteTimeSpan,
            var seconds => TimeSpan.FromSeconds(seconds),
        };

    // A method of its own, so that commands on one key allocate no closure.
    private static KeyLookup Only(KeyState key) => _ => key;
}

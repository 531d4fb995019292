namespace AkkaKv.Commands.Protocol;

/// <summary>The form of a command, as COMMAND reports it.</summary>
/// <param name="Arity">The number of parts, the name included; negative for at least so many.</param>
internal abstract record Command(string Name, int Arity)
{
    public bool Writes { get; init; }

    /// <summary>The positions of the keys. The first is 0 without keys; a negative last one counts from the end.</summary>
    public (int First, int Last, int Step) Keys { get; init; }

    /// <summary>The position of a number of further keys, which follow it; 0 for none.</summary>
    public int KeyCountIndex { get; init; }

    /// <summary>For a command whose options decide which arguments are keys.</summary>
    public Func<Request, IEnumerable<byte[]>>? FindKeys { get; init; }

    public bool HasKeys => Keys.First > 0 || KeyCountIndex > 0 || FindKeys is not null;

    public bool Fits(Request request) =>
        (Arity > 0 ? request.Count == Arity : request.Count >= -Arity) && (Keys.Step != 2 || request.Count % 2 == 1);

    /// <exception cref="RedisException">The number of keys is wrong.</exception>
    public IEnumerable<byte[]> KeysOf(Request request)
    {
        if (FindKeys is not null)
            return FindKeys(request);
        int last = Keys.Last + (Keys.Last < 0 ? request.Count : 0);
        var placed = new byte[Keys.First == 0 ? 0 : (last - Keys.First + Keys.Step) / Keys.Step][];
        for (int at = 0; at < placed.Length; at++)
            placed[at] = request[Keys.First + (at * Keys.Step)];
        return KeyCountIndex == 0 ? placed : placed.Concat(request.Counted(KeyCountIndex));
    }
}

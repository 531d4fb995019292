namespace AkkaKv.Redis.Protocol;

/// <summary>The form of a command, as COMMAND reports it.</summary>
/// <param name="Arity">The number of parts, the name included; negative for at least so many.</param>
internal abstract record Command(string Name, int Arity)
{
    public bool Writes { get; init; }

    /// <summary>The positions of the keys. The first is 0 without keys; the last is -1 when they continue to the end.</summary>
    public (int First, int Last, int Step) Keys { get; init; }

    public bool Fits(Request request) =>
        (Arity > 0 ? request.Count == Arity : request.Count >= -Arity) && (Keys.Step != 2 || request.Count % 2 == 1);

    public IEnumerable<byte[]> KeysOf(Request request) => Keys.First == 0
        ? []
        : request.Parts[Keys.First..(Keys.Last < 0 ? request.Count : Keys.Last + 1)].Where((_, index) => index % Keys.Step == 0);
}

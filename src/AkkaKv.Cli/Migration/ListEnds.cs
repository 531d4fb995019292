using AkkaKv.Commands.Protocol;

namespace AkkaKv.Cli.Migration;

/// <summary>The numbers of elements at both ends of a list that must be read from Redis after some commands.</summary>
/// <remarks>
/// Redis does not tell its replicas which element a move has pushed. So the cluster gets a placeholder, which keeps all positions right.
/// Each later addition takes it at most one step from its end, and that many elements are then replaced by those of Redis.
/// </remarks>
internal readonly record struct ListEnds(int Head, int Tail)
{
    private const int ElementsPerPush = 256;
    private const int SpareElements = 16;

    public static byte[] Placeholder { get; } = Guid.NewGuid().ToByteArray();

    public bool IsEmpty => Head + Tail == 0;

    /// <summary>With room for the commands that Redis runs until it is asked.</summary>
    public ListEnds Widened => new(Head == 0 ? 0 : (2 * Head) + SpareElements, Tail == 0 ? 0 : (2 * Tail) + SpareElements);

    public static ListEnds Of(Request[] commands)
    {
        (bool isAtHead, bool isAtTail, int added) = (false, false, 0);
        foreach (Request command in commands.SkipWhile(static one => !IsMove(one)))
        {
            bool rotates = command.Name is "rpoplpush" or "lmove";
            isAtHead |= rotates || (IsMove(command) && command.Name == "lpush");
            isAtTail |= rotates || (IsMove(command) && command.Name == "rpush");
            added += rotates || command.Name is "lpush" or "rpush" or "lpushx" or "rpushx" or "linsert" ? command.Count - 2 : 0;
        }

        return new(isAtHead ? added : 0, isAtTail ? added : 0);
    }

    public bool Covers(ListEnds other) => Head >= other.Head && Tail >= other.Tail;

    public Request[] ReadsOf(RedisKey key) =>
    [
        Head > 0 ? key.Command("lrange", 0, Head - 1) : Request.Of("ping"),
        Tail > 0 ? key.Command("lrange", -Tail, -1) : Request.Of("ping"),
    ];

    /// <param name="read">The replies to the <see cref="ReadsOf"/> of ends that cover these.</param>
    /// <param name="length">That of the list in Redis.</param>
    /// <param name="surplus">The placeholders that the cluster has kept, because LREM has named their elements.</param>
    /// <returns>Null when the whole list must be copied.</returns>
    public Request[]? ReplacementOf(RedisKey key, RespValue[] read, long length, long surplus)
    {
        if (Head + Tail >= length || surplus < 0 || surplus > Head + Tail || (surplus > 0 && Head > 0 && Tail > 0))
            return null;
        return
        [
            key.Command("ltrim", Head > 0 ? Head + surplus : 0, Tail > 0 ? -Tail - surplus - 1 : -1),
            .. PushesOf("lpush", key, read[0].Items.Take(Head).Reverse()),
            .. PushesOf("rpush", key, read[1].Items.TakeLast(Tail)),
        ];
    }

    private static bool IsMove(Request command) => ReferenceEquals(command.Parts[^1], Placeholder);

    private static IEnumerable<Request> PushesOf(string name, RedisKey key, IEnumerable<RespValue> elements) =>
        elements.Chunk(ElementsPerPush).Select(some => Request.Of(name, [key.Name, .. some.Select(static one => one.Bytes!)]));
}

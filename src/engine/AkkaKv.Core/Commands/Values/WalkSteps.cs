using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Values;

/// <summary>The internal commands that run another one on a part of its <see cref="Walk"/>.</summary>
internal static class WalkSteps
{
    /// <summary>See <see cref="WindowRequest"/>.</summary>
    public const string WindowName = "kv.window";

    private const string ShortName = "kv.short";

    public static KeyCommand[] All =>
    [
        KeyCommand.Read(WindowName, -4, RunWindow) with { IsInternal = true },
        KeyCommand.Read(ShortName, -3, RunIfShort) with { IsInternal = true },
    ];

    /// <summary>True for a command that a leader may refuse with <see cref="RedisException.NeedsPieces"/>.</summary>
    public static bool MayBeLong(Request request) => IsListing(request) || IsSearch(request) || IsEdit(request);

    /// <summary>True for such a command whose reply has all that it reads, and can be streamed outside a transaction.</summary>
    public static bool IsListing(Request request) =>
        request.Name is "lrange" or "hgetall" or "hkeys" or "hvals" or "smembers" || SortedSetCommands.Ranges.ContainsKey(request.Name);

    /// <summary>True for such a command that changes its key.</summary>
    public static bool IsEdit(Request request) => request.Name switch
    {
        "lrem" or "linsert" or "zremrangebyrank" or "zremrangebyscore" or "zremrangebylex" => true,
        "lpop" or "rpop" or "spop" or "zpopmin" or "zpopmax" =>
            request.Count == 3 && EndsWithLargeCount(request),
        "lmpop" or "zmpop" => request.Count > 5 && request.Keyword(request.Count - 2) == "count" && EndsWithLargeCount(request),
        "xautoclaim" => StreamClaimCommands.MayExamineMany(request),
        "xgroup" => request.Count == 5 && request.Keyword(1) == "delconsumer",
        _ => false,
    };

    /// <summary>True for the other such commands.</summary>
    public static bool IsSearch(Request request) => request.Name switch
    {
        "lpos" or "xrange" or "xrevrange" or "dump" => true,
        "hrandfield" or "srandmember" or "zrandmember" => request.Count > 2,
        "xinfo" => request.Count == 6,
        "xpending" => request.Count > 3,
        _ => request.Name is ['g', ..] ? GeoSearch.Is(request) : request.Name is ['s' or 'z', ..] && CombiningCommands.Has(request),
    };

    /// <summary>Lets an owner refuse a long read, as a leader does.</summary>
    public static Request ShortRequest(ReadOnlyMemory<byte> key, Request read) => Request.Of(ShortName, [key.ToArray(), .. read.Parts]);

    /// <param name="skipped">As in <see cref="WalkWindow"/>.</param>
    public static Request WindowRequest(ReadOnlyMemory<byte> key, int skipped, Request read) =>
        Request.Of(WindowName, [key.ToArray(), Request.Digits(skipped), .. read.Parts]);

    /// <returns>The reply of the command for this window, and <see cref="WalkWindow.Next"/>.</returns>
    /// <exception cref="RedisException">The command has this error.</exception>
    public static (Reply Part, int Next) WindowOf(Reply window)
    {
        Reply items = window.UnlessError().Rest;
        return (items.Rest, (int)items.Number);
    }

    private static bool EndsWithLargeCount(Request request) =>
        Request.TryParseInteger(request.Parts[^1], out long count) && count > PieceSteps.ShortRangeMax;

    private static Reply RunWindow(KeyState key, Request step)
    {
        (KeyCommand command, Request read) = ReadAt(step, 3);
        WalkWindow window = key.Window = new WalkWindow(int.CreateSaturating(step.Natural(2)));
        try
        {
            Reply part = GeoSearch.Is(read) ? new GeoSearch(key, read).ShowPart()
                : command.Run?.Invoke(key, read) ?? throw RedisException.OtherRelease;
            return Reply.Array(window.Next, part);
        }
        finally
        {
            key.Window = null;
        }
    }

    private static Reply RunIfShort(KeyState key, Request step)
    {
        (KeyCommand command, Request read) = ReadAt(step, 2);
        WorkLimits usual = key.Work;
        try
        {
            key.Work = usual with { AsksForPieces = true };
            return command.Writes ? throw RedisException.OtherRelease : command.ApplyOrRefuse(key, read);
        }
        finally
        {
            key.Work = usual;
        }
    }

    private static (KeyCommand Command, Request Read) ReadAt(Request step, int index) => new Request(step.Parts[index..]) is var read
        && (IsListing(read) || IsSearch(read)) && KeyCommand.ByName.GetValueOrDefault(read.Name) is { } command && command.Fits(read)
            ? (command, read)
            : throw RedisException.OtherRelease;
}

using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Operations;

/// <summary>Runs a command as a part of a read, so that a large value stays at its owner.</summary>
internal static class CommandQueries
{
    // A larger reply would keep the event loop too long. Its reader streams it instead, if the command allows that.
    private const int ReplyBytesMax = 1 << 20;

    /// <param name="wasWritten">The key has a version.</param>
    /// <param name="reservedBytes">The memory that the reader has for the reply; 0 for any.</param>
    public static KvResult<ValuePart> Run(
        CommandQuery query, IReadOnlyList<Sibling> found, bool wasWritten, long nowMillis, long reservedBytes)
    {
        var command = new CommandOperation(query.Parts, query.IsResp3);
        bool isStreamed = command.Request.Name is "hgetall" or "hkeys" or "hvals" or "smembers" or "lrange"
            || SortedSetCommands.Ranges.ContainsKey(command.Request.Name);
        int bytesMax = isStreamed ? ReplyBytesMax : Math.Max(ReplyBytesMax, query.ValueBytesMax);
        var run = new CommandRun(command.Overwrites ? null : found, nowMillis, query.ValueBytesMax, new RandomSource(query.Seed))
        {
            IsUnordered = true,
            ReadBytesMax = reservedBytes > 0 ? Math.Min(reservedBytes, bytesMax) : bytesMax,
        };
        run.Run(command);
        OperationResult result = run.ResultOf(0, OperationResult.Nothing);
        int needed = !RedisException.IsAboutSize(new Reply(result.Reply)) ? result.Reply.Length
            : reservedBytes < ReplyBytesMax ? ReplyBytesMax : bytesMax;
        if (reservedBytes > 0 && needed > reservedBytes)
            return RequestErrors.ObjectTooLarge(needed, reservedBytes);
        try
        {
            PutRequest? put = run.IsChanged && run.Merges ? run.ToPut(wasWritten) : null;
            return put?.Value.Length > query.ValueBytesMax
                ? RequestErrors.ValueTooLarge(put.Value.Length, query.ValueBytesMax)
                : ValuePart.Absent with { Effect = new(result.Reply, run.Merges, run.IsChanged, put, result.SiblingsReplaced) };
        }
        catch (RedisException tooLarge)
        {
            return ValuePart.Absent with { Effect = new(tooLarge.Reply.Bytes, Merges: true, IsChanged: false, Put: null, 0) };
        }
    }
}

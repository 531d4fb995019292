using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>As <see cref="Cleanup"/>, for a register: its expired keys, and the results of old requests that have values.</summary>
internal static class RegisterCleanup
{
    /// <returns>The same instance when nothing is due. Otherwise a further run may remove more.</returns>
    public static RegisterContent Run(RegisterContent content, RegisterRequest call, KeyWrites keys, RecentTimes recent)
    {
        content = keys.Expire(content);
        if (call.IsClockAhead || recent.IsPartial)
            return content;
        if (content.Ids.Any(IsDue))
            content = content with { Ids = content.Ids.RemoveAll(IsDue) };
        return RecordedIds.WithoutOldInTree(content, call, recent, keys.Dot);

        bool IsDue(RecordedId id) => call.NowMillis - id.AtMillis > StrongRequest.IdLifetime.TotalMilliseconds
            && !recent.Include(id.AtMillis, StrongRequest.IdLifetime) && HasValue(id.Result);
    }

    public static bool HasExpired(RegisterContent content, long millis) =>
        content.Keys.Any(key => !key.Value.IsVisibleAt(millis)) || content.Tree.Entries.Summary.HasExpiryBy(millis);

    /// <inheritdoc cref="Cleanup.LatestResultIn"/>
    public static long LatestResultIn(RegisterContent content, long beforeMillis) => content.Ids
        .Where(id => id.AtMillis < beforeMillis && HasValue(id.Result)).Select(static id => Math.Max(1, id.AtMillis))
        .Append(Cleanup.LatestResultIn(content.Tree.Entries, beforeMillis, static entry => HasValue(entry[sizeof(ulong)..]))).Max();

    // Only the result of a read has the time of a value.
    private static bool HasValue(ReadOnlyMemory<byte> result) => RegisterCodec.DecodeResult(result)?.Steps.Any(static step =>
        step.Part is not null || step.Keys.Count > 0 || (step.WrittenAt is null ? Cleanup.HasElement(step.Value) : !step.Value.IsEmpty))
        is true;
}

using System.Collections.Immutable;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Registers;

/// <summary>How many ids of requests a register keeps, and for how long.</summary>
internal static class RecordedIds
{
    // About 4,000 ids.
    private const int BytesMax = 384 << 10;

    // So many bytes of ids stay whatever the time is, because a node that has just started knows none of its leaps.
    private const int BytesMin = 4 << 10;

    public static bool AreTooMany(ImmutableArray<RecordedId> ids) => ids.Sum(SizeOf) > BytesMax;

    /// <summary>The same instance when no id is old.</summary>
    public static RegisterContent WithoutOld(RegisterContent content, RegisterRequest call, RecentTimes recent)
    {
        int bytes = content.Ids.Sum(SizeOf), old = 0;
        for (; old < content.Ids.Length && !call.IsClockAhead && (bytes -= SizeOf(content.Ids[old])) >= BytesMin; old++)
        {
            // An id from the future shows a wrong clock, which may be this one. It stays until its space is needed.
            long age = call.NowMillis - content.Ids[old].AtMillis;
            if ((bytes > BytesMax / 2 ? Math.Abs(age) : age) <= StrongRequest.IdLifetime.TotalMilliseconds
                || recent.Include(content.Ids[old].AtMillis, StrongRequest.IdLifetime))
                break;
        }

        return old == 0 ? content : content with { Ids = content.Ids[old..] };
    }

    private static int SizeOf(RecordedId id) => RegisterContent.OverheadBytes + id.Id.Length + id.Result.Length;
}

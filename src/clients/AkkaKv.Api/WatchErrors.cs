namespace AkkaKv.Api;

/// <summary>Errors of watches.</summary>
internal static class WatchErrors
{
    public static KvError Cursor() =>
        new(KvErrorCode.InvalidContext, "The cursor must be that of an earlier page or event of a watch. Leave it out to begin now.");

    public static KvError Wait(TimeSpan found) => new(
        KvErrorCode.InvalidTimeout,
        $"The wait must be 0 to {WatchQuery.WaitMax.TotalSeconds} seconds; found {found.TotalSeconds} seconds.");
}

using System.Text;

namespace AkkaKv.Api.Backups;

/// <summary>The value by which a restore or an import recognizes a journal, and stops the processes that use it. See ADR 115.</summary>
/// <param name="State">One of the constants.</param>
/// <param name="RestoreId">New with each restore; empty before the first.</param>
internal sealed record JournalMarker(string State, string RestoreId)
{
    public const string Ready = "ready";

    /// <summary>A restore writes into a bucket that had no journal.</summary>
    public const string Filling = "filling";

    /// <summary>A restore writes over a journal.</summary>
    public const string Replacing = "replacing";

    /// <summary>A restore writes all copies, so a process needs only one.</summary>
    public const int Copies = 5;

    /// <summary>How long a process relies on a marker, from before its read.</summary>
    public static TimeSpan Lease { get; } = TimeSpan.FromSeconds(2);

    public static JournalMarker Initial { get; } = new(Ready, "");

    public static string KeyOf(int copy) => $".akkakv-journal/{copy}";

    public static bool IsKey(EntryKey key) => StrongNames.IsStrong(key.Bucket) && key.Name.Span.StartsWith(".akkakv-journal/"u8);

    public static JournalMarker Of(StepResult stored) =>
        Encoding.ASCII.GetString(stored.Value.Span).Split(' ') is [var state, var id] ? new(state, id) : Initial;

    public StrongStep PutOf(int copy) =>
        new(StepKind.Put, Encoding.ASCII.GetBytes(KeyOf(copy))) { Value = Encoding.ASCII.GetBytes($"{State} {RestoreId}") };
}

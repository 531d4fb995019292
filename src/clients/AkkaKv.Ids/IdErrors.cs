using System.Globalization;

namespace AkkaKv.Ids;

/// <summary>The errors of id requests. Each text says what happened and what to do.</summary>
internal static class IdErrors
{
    /// <summary>How long before the horizon the warnings begin.</summary>
    public const int HorizonWarningYears = 5;

    /// <summary>What a node writes before it makes Snowflake ids.</summary>
    public const string Mark = "the limit of its timestamps";

    /// <summary>What a node writes before it issues the numbers of a counter.</summary>
    public const string Counter = "the counter";

    public static IdRefusal Count(int found, int max) => new(
        IdRefusalKind.Count,
        $"The count must be 1 to {max}; found {found}. Ask for fewer at a time.",
        IsRetryable: false);

    public static IdRefusal Busy(string node, int waiting) => new(
        IdRefusalKind.Busy,
        $"Node {node} already has {waiting} id requests waiting, its limit. Try again in a moment, or ask another node.",
        IsRetryable: true);

    /// <summary>Why a step made no ids.</summary>
    /// <param name="reachUnixMillis">The latest timestamp of an id that may have been made.</param>
    /// <param name="grantTrouble">Why the grant is not renewed, in sentences; empty when that is not known.</param>
    public static IdRefusal Of(
        SnowflakeOutcome outcome, long millis, SnowflakeLayout layout, long reachUnixMillis, string grantTrouble) => outcome switch
    {
        SnowflakeOutcome.ClockBehind => Clock(
            $"This node may have made ids up to {Moment(reachUnixMillis)}, and its clock is {Span(millis)} before that: it was set "
            + "back, or the node has just restarted. " + (millis <= LongMillis
                ? "Wait that long, ask another node, or correct the clock."
                : "Ask another node. If this clock is wrong, correct it. If it is right and was ahead before, the cluster assigns this "
                    + "node another number; where Ids:Worker sets the number, remove that setting.")),
        SnowflakeOutcome.BeforeEpoch => Clock(
            $"This node's clock is {Span(millis)} before the layout's epoch, {Moment(layout.EpochUnixMillis)}, so it cannot make ids. "
            + "Correct the clock."),
        SnowflakeOutcome.PastHorizon => new IdRefusal(
            IdRefusalKind.Spent,
            $"The {layout.TimeBits} time bits of this layout ran out at {Moment(layout.HorizonUnixMillis)}, {Span(millis)} ago by "
            + "this node's clock. Correct the clock if it is wrong; otherwise ids need more time bits: see docs/using/ids.md.",
            IsRetryable: false),
        SnowflakeOutcome.BeforeGrant => Grant(
            $"Another node may still use this node's worker number for {Span(millis)}. Try again then, or ask another node."),
        SnowflakeOutcome.AfterGrant => Grant(
            $"This node's worker-number lease expired {Span(millis)} ago, so it makes no ids. {Before(grantTrouble)}Try again in a moment, "
            + "or ask another node."),
        _ => throw new ArgumentOutOfRangeException(nameof(outcome), outcome, "Every refusal has a text"),
    };

    /// <summary>The clock is far ahead of every other member's: an id made now could block this node for that long.</summary>
    public static IdRefusal ClockAhead(long millis) => Clock(
        $"This node's clock is {Span(millis)} ahead of every other member's, so this node makes no ids: they would be from the future. "
        + "Correct the clock. Until then ask another node.");

    /// <param name="trouble">Why there is none, in sentences; empty when that is not known.</param>
    public static IdRefusal NoGrant(string trouble) => Grant(
        $"This node has no worker number, so it makes no Snowflake ids. {Before(trouble)}Try again in a moment, or ask another node.");

    /// <summary>The node has asked for a worker number and received no response.</summary>
    public static IdRefusal NoGrantYet() => NoGrant("The cluster has not responded yet.");

    /// <summary>The stored limit of timestamps is of a later release, or damaged.</summary>
    public static IdRefusal UnknownMark(int bytes) => NotSetUp(
        $"This release cannot read the stored limit of the timestamps ({bytes} bytes). Run the release that wrote it, or a newer one.");

    public static IdRefusal LayoutChanged(SnowflakeLayout before, SnowflakeLayout found) => NotSetUp(
        $"The layout of ids must stay {before}; found {found}. A changed layout could repeat an id: restore the old one, or see "
        + "docs/using/ids.md.");

    /// <summary>The stored state of a counter is of a later release, or damaged.</summary>
    public static IdRefusal UnknownCounter(string name, int bytes) => NotSetUp(
        $"This release cannot read the stored state of the counter {name} ({bytes} bytes). Run the release that wrote it, or a newer "
        + "one.");

    /// <summary>Another number of counters shares the numbers, and this one starts with numbers that may have been issued.</summary>
    /// <param name="before">Its number among how many, as it was.</param>
    /// <param name="now">The same as it is to be.</param>
    /// <param name="bound">The largest number that it may have issued.</param>
    /// <param name="from">The number that it starts from.</param>
    /// <param name="setting">The setting of that number.</param>
    public static IdRefusal CounterMoved(
        string name, (long Index, long Count) before, (long Index, long Count) now, long bound, long from, string setting) => NotSetUp(
        $"The number of counters has changed, so each must start above all numbers that were issued. {name} was counter "
        + $"{before.Index} of {before.Count} and is now {now.Index} of {now.Count}. It may have issued numbers up to {bound}, but starts "
        + $"from {from}. Stop all counters, and set {setting} on each node to the same number, above the largest of these limits.");

    public static IdRefusal CounterSpent(string name) => new(
        IdRefusalKind.Spent, $"The counter {name} has issued its last number, {long.MaxValue}.", IsRetryable: false);

    public static IdRefusal NoTicketServer() =>
        NotSetUp("No ticket server is configured. Set Ids:TicketPrimary to the same node on every node.");

    public static IdRefusal TicketServersSilent(IEnumerable<string> nodes, TimeSpan timeout) => new(
        IdRefusalKind.Silent,
        $"The ticket servers ({string.Join(" and ", nodes)}) did not respond within {timeout.TotalMilliseconds:0} ms. No other node "
        + "issues tickets. GET /ready on them shows the reason.",
        IsRetryable: true);

    public static IdRefusal StoreFailed(string what) => new(
        IdRefusalKind.Store,
        $"The store failed to write {what}, so this node cannot make ids. GET /ready on it shows the reason. Ask another node.",
        IsRetryable: true);

    public static IdRefusal Slow(string what) => new(
        IdRefusalKind.Store,
        $"This node still waits for its disk to write {what}, and makes no ids before that. Try again in a moment, or ask another node.",
        IsRetryable: true);

    public static IdRefusal Late() => new(
        IdRefusalKind.Busy,
        "Earlier requests have used all ids up to now. Try again in a moment, or ask another node.",
        IsRetryable: true);

    /// <summary>A warning from <see cref="HorizonWarningYears"/> years before the layout's horizon on; else null.</summary>
    public static string? HorizonWarning(SnowflakeLayout layout, DateTimeOffset now)
    {
        DateTimeOffset horizon = DateTimeOffset.FromUnixTimeMilliseconds(layout.HorizonUnixMillis);
        if (now.AddYears(HorizonWarningYears) <= horizon)
            return null;
        return now > horizon
            ? $"The {layout.TimeBits} time bits ran out at {Moment(layout.HorizonUnixMillis)}: no more ids are made. "
                + "See docs/using/ids.md."
            : $"The {layout.TimeBits} time bits run out at {Moment(layout.HorizonUnixMillis)}; no ids are made after that. See "
                + "docs/using/ids.md for what to do before then.";
    }

    /// <summary>A moment for people, in UTC.</summary>
    public static string Moment(long unixMillis) => unixMillis is < MomentMin or > MomentMax
        ? unixMillis.ToString(CultureInfo.InvariantCulture) + " ms since 1970"
        : DateTimeOffset.FromUnixTimeMilliseconds(unixMillis).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    private const long LongMillis = 60_000;
    private const long MomentMin = -62_135_596_800_000;
    private const long MomentMax = 253_402_300_799_999;

    private static string Span(long millis) => millis.ToString("#,0", CultureInfo.InvariantCulture) + " ms";

    private static string Before(string trouble) => trouble.Length == 0 ? "" : trouble + " ";

    private static IdRefusal NotSetUp(string detail) => new(IdRefusalKind.NotSetUp, detail, IsRetryable: false);

    private static IdRefusal Clock(string detail) => new(IdRefusalKind.Clock, detail, IsRetryable: true);

    private static IdRefusal Grant(string detail) => new(IdRefusalKind.Grant, detail, IsRetryable: true);
}

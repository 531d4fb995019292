using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Leaders;

/// <summary>How a task has ended at its leader.</summary>
/// <param name="Error">Of a refusal, or of the step at which a pipeline has stopped.</param>
internal readonly record struct TaskEnd(ReadOnlyMemory<byte> Reply, KvError? Error = null, bool IsRefused = false)
{
    public static TaskEnd Empty => default;

    public static TaskEnd Refusal(KvError error) => new(default, error, IsRefused: true);
}

/// <summary>A request from its arrival at the leader until its task has ended.</summary>
internal sealed class OpenRequest(LeaderRequest request, Address replyTo, TimeSpan arrivedAt)
{
    public LeaderRequest Request => request;

    public Address ReplyTo => replyTo;

    public TimeSpan ArrivedAt => arrivedAt;

    /// <summary>It does not begin after this time. Each slice of a large commit prolongs it.</summary>
    public TimeSpan Deadline { get; set; } = arrivedAt + request.TimeLeft;

    /// <summary>The transaction for whose hold it waits; null for none. Trying again is useless while that lasts.</summary>
    public LeaderTransaction? Blocker
    {
        get;
        set => (field, WasBlocked) = (value, WasBlocked || value is not null);
    }

    public bool WasBlocked { get; private set; }

    /// <summary>The register whose lock it awaits, and when that wait ends by itself; null for none.</summary>
    public (StoreKey Key, TimeSpan Until)? Sleep { get; set; }

    /// <summary>Its reads of majorities that have not ended; null before they have begun.</summary>
    public int? OpenReads { get; set; }

    /// <summary>Why it is refused at its deadline; null for the usual error.</summary>
    public KvError? Obstacle { get; set; }

    /// <summary>One of those reads has failed, or its transaction has ended. It is refused at once.</summary>
    public bool HasFailed { get; set; }

    /// <inheritdoc cref="MajorityMerged.LacksOwnCopy"/>
    public bool LacksOwnCopy { get; set; }

    /// <inheritdoc cref="Pages.ColdPages.TryRun"/>
    public int PageMisses { get; set; }
}

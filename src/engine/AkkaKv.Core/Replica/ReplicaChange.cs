using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>A request to change what the replica holds of a key.</summary>
internal abstract record ReplicaChange
{
    private ReplicaChange()
    {
    }

    /// <summary>How often the replica has tried to catch up for it.</summary>
    public int Fetches { get; set; }

    /// <summary>How often it has waited for a cold page.</summary>
    public int PageMisses { get; set; }

    /// <summary>When it first waited for a fold or a page.</summary>
    public TimeSpan? DeferredAt { get; set; }

    /// <summary>It may use the space that a nearly full store keeps for deletes and for the entries of logs.</summary>
    public bool UsesReserve => this is Merge { Request.UsesReserve: true } or Fetched { Cause.UsesReserve: true } or Revert;

    /// <summary>A client's write.</summary>
    public sealed record Put(ReplicaPutRequest Request) : ReplicaChange
    {
        /// <summary>The reply once the write is durable; null until a dot was made.</summary>
        public ReplicaPutResponse? Response { get; set; }

        /// <summary>The replica's count of lookups when the object left before its sync; null if it did not.</summary>
        public uint? LeftAtLookups { get; set; }

        /// <summary>The intent that it first met, and when; see <see cref="IntentWaits"/>.</summary>
        public (DecisionId? Decision, TimeSpan Since)? AwaitedIntent { get; set; }

        /// <summary>The last step of an upload; null for any other write.</summary>
        public UploadStep? Commits { get; init; }
    }

    /// <summary>An object of another node.</summary>
    public sealed record Merge(ReplicaMergeRequest Request) : ReplicaChange
    {
        /// <summary>See <see cref="ReplicaMergeResponse.KeepsRenewal"/>.</summary>
        public bool KeepsRenewal { get; set; }

        /// <summary>Set when it applies an entry of a log. That gets the outcome, in place of a response.</summary>
        public LoggedChange? Logged { get; init; }

        public ReplicaMergeResponse ResponseOf(ReplicaOutcome outcome) => new(Request.Ticket, outcome) { KeepsRenewal = KeepsRenewal };
    }

    /// <summary>The removal of a key that is dead or that the node owns no longer.</summary>
    public sealed record Forget(ReplicaForgetRequest Request) : ReplicaChange
    {
        /// <summary>The key is not to be cleared; see <see cref="ReplicaForgetResponse.Stays"/>.</summary>
        public bool Stays { get; set; }
    }

    /// <summary>The removal of ordered writes that the logs may lack.</summary>
    public sealed record Revert(ReplicaRevertRequest Request) : ReplicaChange;

    /// <summary>The replacement of expired values by markers.</summary>
    public sealed record Expire(ReplicaExpireRequest Request) : ReplicaChange
    {
        public KeyExpired[] Expiries { get; set; } = [];

        /// <summary>Set when the object is only written again for watches. Its past expiries must not make it due once more.</summary>
        public RecordLife? Life { get; set; }

        /// <summary>See <see cref="ReplicaExpireResponse.QuorumDueMillis"/>.</summary>
        public long QuorumDueMillis { get; set; }
    }

    /// <summary>A step of a purge.</summary>
    public sealed record Purge(ReplicaPurgeRequest Request) : ReplicaChange
    {
        /// <summary>The reply unless the step fails; null until it was applied.</summary>
        public ReplicaPurgeResponse? Response { get; set; }
    }

    /// <summary>Changes nothing: makes sure that the record can be read, or is healed. It has no reply.</summary>
    public sealed record Heal : ReplicaChange
    {
        public static readonly Heal Instance = new();
    }

    /// <summary>The merge of another node's paged value with the version that the replica had before the fetch.</summary>
    public sealed record Fetched(StoreKey Key, SiblingSet Merged, ObjectHead Held, ReplicaChange Cause) : ReplicaChange;

    /// <summary>Writes the same set again, so that its head names the pages of a fold. It has no reply.</summary>
    public sealed record NewBase : ReplicaChange
    {
        public static readonly NewBase Instance = new();
    }
}

using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>Decides which always-writable removals go to the key's primary while a majority is at hand. See ADR 121.</summary>
/// <remarks>
/// A removal without a context takes what its owner holds. That owner may lack an acknowledged command, may have a transaction only as
/// an intent, or may pop the same element as another owner.
/// </remarks>
internal static class RemovalPolicy
{
    [Flags]
    private enum Verbs
    {
        None = 0,
        Pop = 1,
        Removal = 2,
    }

    /// <param name="hasRead">The write has the context of a read, which limits what it removes.</param>
    /// <returns>Null for a write that runs at any owner.</returns>
    public static (WriteOperation Operation, RequestPlan Plan)? OrderOf(
        GatewayOptions settings, IKeyRequest request, RequestPlan plain, WriteContent write, bool hasRead)
    {
        if (!settings.Votes || !plain.Ring.IsFounded || !PrefersPrimary(request.Key.Bucket, write.Value, hasRead))
            return null;
        (RequestPlan plan, Quorum chosen) = (plain, plain.Quorum);
        if (chosen.N != plain.Ring.ReplicaCount && request.Options.N is null)
        {
            // The plain W may have been raised to meet the commands, which an ordered write does anyway.
            chosen = settings.QuorumOf(request.Key.Bucket, request.Options, plain.Ring.ReplicaCount);
            plan = plain.With(CommandQuorums.OfCommand(settings, plain.Ring, request.Key.Bucket, request.Options));
        }

        var operation = new WriteOperation(write.Value, write.Context, hasRead ? WriteRequirement.Read : WriteRequirement.None);
        return AllowsPrimary(chosen, plan.Quorum, plan.Ring) && HasMajorityAtHand(plan) ? (operation, plan) : null;
    }

    // With a W below a majority the user has chosen not to wait for one, and a primary could miss that user's earlier writes.
    public static bool AllowsPrimary(Quorum plain, Quorum ordered, RingSnapshot ring) =>
        ordered.N == ring.ReplicaCount && ordered.W > ordered.N / 2 && ordered.W >= plain.W;

    private static bool PrefersPrimary(string bucket, ValueContent content, bool hasRead)
    {
        if (!content.IsTombstone && content.ContentType != ContentTypes.Update)
            return false;
        bool followsCommands = !hasRead && RedisDatabases.TakesCommands(bucket);
        if (content.IsTombstone)
            return followsCommands;
        Verbs verbs = followsCommands || content.Payload.Span.IndexOf("\"pop\""u8) >= 0 ? VerbsOf(content.Payload.Span) : Verbs.None;
        return verbs.HasFlag(Verbs.Pop) || (verbs.HasFlag(Verbs.Removal) && followsCommands);
    }

    private static bool HasMajorityAtHand(RequestPlan plan) =>
        !(plan.Ring.HasFarLinks && plan.Quorum.Named.W == Quorums.Local)
        && plan.Targets.Majorities.IsReachedBy(plan.ReachableRanks());

    private static Verbs VerbsOf(ReadOnlySpan<byte> update)
    {
        var json = new Utf8JsonReader(update);
        Verbs verbs = Verbs.None;
        try
        {
            int depth = json.Read() && json.TokenType == JsonTokenType.StartArray ? 2 : 3;
            while (json.Read())
            {
                if (json.CurrentDepth != depth || json.TokenType != JsonTokenType.PropertyName || !json.ValueTextEquals("op"u8))
                    continue;
                json.Read();
                verbs |= json.GetString() switch
                {
                    "pop" => Verbs.Pop,
                    "unset" or "remove" or "exclude" => Verbs.Removal,
                    _ => Verbs.None,
                };
            }
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The owner names the fault.
            return Verbs.None;
        }

        return verbs;
    }
}

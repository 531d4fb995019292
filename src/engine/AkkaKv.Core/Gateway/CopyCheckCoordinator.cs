using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Gateway;

/// <summary>Refuses the structured copy of a restore if the owners have another one that its client has not read. See ADR 47.</summary>
/// <remarks>
/// 1. A copy waits unread at a paused node, and its client gives up.
/// 2. A later restore writes to the other owners.
/// 3. The node continues, and numbers the first copy by the present time. Without this check, that one wins the merge.
/// </remarks>
internal sealed class CopyCheckCoordinator(EntryKey key, RequestPlan plan, WriteContent write) : Actor
{
    private TimeSpan _startedAt;

    public static bool Serves(RequestPlan plan, WriteContent write) =>
        write is { CopiedAtMillis: > 0, LastWriteWins: false, Value.ContentType: ContentTypes.Structured }
        && plan.Quorum is { Strict: true, W: > 1 } && plan.WriteShortage() is null;

    public override void Start(IActorContext context)
    {
        (_startedAt, Quorum quorum) = (context.Now, plan.Quorum);
        int owners = Math.Min(quorum.W, (quorum.N / 2) + 1);
        int? ownN = quorum.Defaults is null ? plan.Owners.Count : null;
        var options = new RequestOptions(ownN, owners, W: null, QuorumMode.Strict, quorum.Timeout);
        context.Send(plan.Gateway, new GatewayGetRequest(key, options with { WithoutValues = true }, context.Self, plan.Key));
    }

    public override void Receive(IActorContext context, Message message)
    {
        if (message is not GetResponse { Result: var read })
            return; // Reply to a different request; ignore.
        if ((read.Error ?? RefusalOf(read.Value)) is { } error)
            context.Send(plan.ReplyTo, new PutResponse(error));
        else
            context.Send(plan.Gateway, new WriteHandBack(plan, write, context.Now - _startedAt, IsElsewhere: false));
        context.Send(plan.Gateway, new RequestEnded(RequestKind.Forward, null, plan.Epoch));
        context.Stop();
    }

    private KvError? RefusalOf(EntrySnapshot present) =>
        present.Siblings.Any(static one => one.ContentType == ContentTypes.Structured)
        && plan.Seal.TryOpen(plan.Key, present.Context, out VersionVector seen, out _)
        && seen.CounterOf(CopyDots.Writer) > write.Context.CounterOf(CopyDots.Writer)
            ? UpdateErrors.ValueChanged()
            : null;
}

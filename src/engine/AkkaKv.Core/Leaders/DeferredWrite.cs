using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>The write of a hot collection whose object is made only on demand. Usually the next command replaces it before that.</summary>
/// <remarks>Changing a tree costs several times as much as a command, and an entry needs only the last object of a key.</remarks>
internal sealed class DeferredWrite(
    IActorContext context, StoreKey key, OpenChange change, Dot ballot, long nowMillis, ReplicaOptions bounds)
{
    private readonly (Address Self, PageStore Pages, RecentTimes Recent) _node =
        (context.Self, PageStore.Of(context), RecentTimes.Of(context));

    public OpenChange Change => change;

    public OperationResult Result => new(default(ReadOnlyMemory<byte>))
    {
        Change = KeyEventKind.Update,
        Seen = change.Base.Seen.With(ballot),
        Siblings = 1,
        IsStructured = true,
    };

    /// <exception cref="PageUnavailableException">No entry can have this version, so its term ends before any reply.</exception>
    public SiblingSet MakeSet()
    {
        var content = new ValueContent(default, ContentTypes.Update, nowMillis);
        var put = new ReplicaPutRequest(key, change.Base.Seen, content, LastWriteWins: false, Ticket: 0, _node.Self)
        {
            Changes = change.Value.ChangesFrom(change.Read, hasContext: true),
        };
        WriteEffect effect = PutRules.EffectOf(change.Base, change.Base, put, ballot, nowMillis, bounds, _node.Recent);

        // The stored state can still refuse a small write, as when one term's share of a counter leaves 64 bits.
        // The next leader writes its first command at once, so that one gets the error.
        return effect.Refusal is null ? KeyRunner.Committed(_node.Pages, key, effect.Set) : throw _node.Pages.SourceOf(key).Unavailable(0);
    }
}

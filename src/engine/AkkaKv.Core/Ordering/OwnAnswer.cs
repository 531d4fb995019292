using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>The result of a read on this node's copy of a large value. It counts only if a majority has that version.</summary>
/// <remarks>See ADR 168.</remarks>
/// <param name="Ballot">That of the copy; 0 without an ordered write.</param>
/// <param name="WorkBytes">As <see cref="CommandRun.WorkBytes"/>.</param>
internal sealed record OwnAnswer(KvResult<OperationResult> Result, ulong Ballot, long WorkBytes)
{
    private const int ValidMillis = 1000;

    /// <summary>Nothing in the value expires before this time. So the result fits those of keys that are read a round later.</summary>
    public long ValidUntilMillis { get; private init; } = long.MaxValue;

    /// <returns>Null leaves the read to the primary: the copy has an intent or another version, expires soon, or is cold.</returns>
    public static OwnAnswer? TryRun(IActorContext context, PartitionView view, StoreKey key, CommandOperation read, ulong version)
    {
        if (!view.IsKnown)
            return null;
        if (read.RefusalForSizeIn(context.Store, key) is { } tooLarge)
            return new OwnAnswer(tooLarge, Ballot: 0, WorkBytes: 0);
        OwnAnswer? answer = null;
        try
        {
            PageStore.Of(context).Cold.RunUnlessCold(() =>
            {
                if (view.Acceptor.ReadDurable(context, key) is { Intent.IsEmpty: true } set && VersionHash.Of(set) == version)
                    answer = RunOn(context, view, key, read, set);
            });
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
        }

        return answer;
    }

    private static OwnAnswer? RunOn(IActorContext context, PartitionView view, StoreKey key, CommandOperation read, SiblingSet set)
    {
        long now = context.ClusterNow.ToUnixTimeMilliseconds(), until = now + ValidMillis;
        if (set.Entries.Summary.HasExpiryBy(until) || set.WithoutEntries().VisibleAt(until) != set.WithoutEntries().VisibleAt(now))
            return null;
        CommandRun run = view.Loop.Commands ??= new(found: null, now, view.Limits.ValueBytesMax, context.Random);
        KeyWriter.Restart(run, view, key, read, set, now).ReadBytesMax = CommandOperation.ReadBytesMax;
        run.Run(read);
        return new OwnAnswer(read.Bounded(run.ResultOf(0, OperationResult.Nothing)), set.Ballot, run.WorkBytes)
        {
            ValidUntilMillis = until,
        };
    }
}

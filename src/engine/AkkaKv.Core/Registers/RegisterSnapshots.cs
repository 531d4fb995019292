using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>Keeps the version of a strong key that is read in pieces. Only the first read needs a majority.</summary>
internal static class RegisterSnapshots
{
    /// <returns>Null unless the request reads a kept version.</returns>
    public static NodeId? NodeOf(StrongRequest request) =>
        request.Steps is [{ Kind: StepKind.Get, Part.Snapshot: { } name }] ? PartSnapshots.NodeOf(name) : null;

    /// <summary>Keeps the entries of a result on which a majority has agreed, if it has asked for that.</summary>
    public static KvResult<StrongResult> Begin(IActorContext context, Address replica, StoreKey key, KvResult<StrongResult> result)
    {
        if (result.ValueOrDefault is not { Steps: [{ Part: { Entries: EntryTree entries } part } step] } read)
            return result;
        string name = context.Store.Owns(key)
            ? PartSnapshots.Begin(context, key, new SiblingSet(VersionVector.Empty, [], entries), nowMillis: 0)
            : PartSnapshots.BeginAt(context, replica, key, entries);
        return read with { Steps = [step with { Part = part with { Entries = null, Snapshot = name } }] };
    }

    public static void Answer(IActorContext context, RegisterSnapshotRequest read) =>
        context.Send(read.ReplyTo, new RegisterResponse(Read(context, read)));

    private static KvResult<StrongResult> Read(IActorContext context, RegisterSnapshotRequest call)
    {
        StrongStep step = call.Request.Steps[0];
        if (PartSnapshots.Find(context, call.Key, step.Part!) is not { } kept)
            return PartErrors.SnapshotGone();
        try
        {
            return PartReader.Read(new KeyTree(kept.Set.Entries).RootOf(step.Key), step.Part!).TryGetValue(out var part, out KvError? error)
                ? new StrongResult(Succeeded: true, [new StepResult(0) { Part = part with { Snapshot = step.Part!.Snapshot } }])
                : error;
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            return PartErrors.SnapshotGone();
        }
    }
}

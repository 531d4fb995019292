using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Entries of a key that no head names yet. Sweeps keep their pages while <see cref="PageStore.Unfinished"/> has them.</summary>
internal sealed class UnfinishedTree(StoreKey key)
{
    public StoreKey Key => key;

    public EntryTree Entries { get; set; } = EntryTree.Empty;

    /// <summary>What its owner keeps in memory for it.</summary>
    public long MemoryBytes { get; set; }
}

/// <summary>Writes the unsaved pages of a tree.</summary>
/// <param name="ended">Makes the message for the replica from the bytes that were written, or from null after a failure.</param>
internal sealed class SaveCoordinator(PageWriter writer, EntryTree tree, Address replica, Func<long?, Message> ended) : Actor
{
    public override void Start(IActorContext context) => context.Send(context.Self, new SaveDue());

    public override void Receive(IActorContext context, Message message)
    {
        bool isDue = message is SaveDue || (message is StoreWriteResponse done && writer.OnWritten(context, done));
        if (!isDue || (!writer.HasFailed && writer.TryBeginStep(context, 4 * PageStore.Of(context).Options.StepPages, tree, tree.Index)))
            return;
        context.Send(replica, ended(writer.HasFailed ? null : writer.WrittenBytes));
        context.Stop();
    }
}

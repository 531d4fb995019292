using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Entries of a key that no head names yet. Sweeps keep their pages while <see cref="PageStore.Unfinished"/> has them.</summary>
internal class UnfinishedTree(StoreKey key)
{
    public StoreKey Key => key;

    public EntryTree Entries { get; set; } = EntryTree.Empty;

    /// <summary>What its owner keeps in memory for it.</summary>
    public long MemoryBytes { get; set; }
}

/// <summary>Writes the unsaved pages of a tree.</summary>
/// <param name="ended">Gets the bytes that were written, or null after a failure.</param>
internal sealed class SaveCoordinator(PageWriter writer, EntryTree tree, Action<IActorContext, long?> ended) : Actor
{
    public override void Start(IActorContext context) => context.Send(context.Self, new SaveDue());

    public override void Receive(IActorContext context, Message message)
    {
        bool isDue = message is SaveDue || (message is StoreWriteResponse done && writer.OnWritten(context, done));
        if (!isDue || (!writer.HasFailed && writer.TryBeginStep(context, PageStore.Of(context).Options.StepPages, tree, tree.Index)))
            return;
        ended(context, writer.HasFailed ? null : writer.WrittenBytes);
        context.Stop();
    }
}

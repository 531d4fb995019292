using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>Pages are written by a message of their own, so that the head for which a client waits gets its place first.</summary>
internal sealed record SaveDue : Message
{
    private const int TriesMax = 100;

    /// <returns>False unless the store was busy, and has not been for long.</returns>
    public static bool TryLater(IActorContext context, StoreOutcome outcome, int tries)
    {
        if (outcome != StoreOutcome.Busy || tries >= TriesMax)
            return false;
        context.StartTimer(TimeSpan.FromMilliseconds(tries), new SaveDue());
        return true;
    }
}

/// <summary>Writes the nodes of trees that are not saved yet, children first, some at a time.</summary>
internal sealed class PageWriter(PageStore pages, PageSource source)
{
    private const int StepBytesMax = 1 << 20;

    private readonly List<EntryNode> _nodes = [];
    private long _stepBytes;
    private int _underWay;
    private StoreOutcome _outcome;
    private int _tries;
    private int _firstRefused;
    private int _pagesMax = int.MaxValue;

    public long WrittenBytes { get; private set; }

    public bool HasFailed { get; private set; }

    public bool IsWriting => _underWay > 0;

    /// <inheritdoc cref="StoreWriteRequest.FreesSpace"/>
    public bool FreesSpace { get; set; }

    /// <summary>A full store has refused a page.</summary>
    public bool LacksSpace { get; private set; }

    /// <returns>False when all nodes are saved.</returns>
    public bool TryBeginStep(IActorContext context, int pagesMax, params ReadOnlySpan<EntryTree> trees)
    {
        (_stepBytes, _firstRefused, _outcome) = (0, int.MaxValue, StoreOutcome.Done);
        foreach (EntryTree tree in trees)
            TryWrite(context, tree.Root, Math.Min(pagesMax, _pagesMax));
        return _underWay > 0;
    }

    /// <returns>True when the step is over. If the store was busy, the actor gets <see cref="SaveDue"/> instead.</returns>
    public bool OnWritten(IActorContext context, StoreWriteResponse done)
    {
        LacksSpace |= done.Outcome == StoreOutcome.InsufficientStorage;
        if (done.Outcome != StoreOutcome.Done)
            (_outcome, _firstRefused) = (done.Outcome, Math.Min(_firstRefused, (int)done.Ticket));
        if (--_underWay > 0)
            return false;

        // Children precede their parents, so the pages before the first refusal are complete. A busy store gets smaller steps.
        foreach (EntryNode node in _nodes.Take(_firstRefused))
            node.BecomeSaved(source);
        _pagesMax = _outcome == StoreOutcome.Done ? Math.Max(_pagesMax, _nodes.Count + 1) : Math.Max(1, _firstRefused);
        _nodes.Clear();
        _tries = _firstRefused > 0 ? 0 : _tries + 1;
        HasFailed = _tries > 0 && !SaveDue.TryLater(context, _outcome, _tries);
        return _tries == 0 || HasFailed;
    }

    // A node keeps its number, so a second attempt, or a second writer, writes the same page.
    private bool TryWrite(IActorContext context, EntryNode node, int pagesMax)
    {
        if (node.IsSaved || node.Count == 0)
            return true;
        foreach (EntryNode child in node.Height == 0 ? [] : node.Children)
        {
            if (!TryWrite(context, child, pagesMax))
                return false;
        }

        if (_nodes.Count >= pagesMax || _stepBytes >= StepBytesMax)
            return false;
        node.Page = node.Page == 0 ? pages.TakeNumber(context) : node.Page;
        StoreKey key = PageKeys.Of(source.Key, node.Page);
        var write = new StoreWriteRequest(key, node.Encode(), (ulong)_nodes.Count, context.Self, StoreSpace.Pages)
        {
            IsCopy = true,
            FreesSpace = FreesSpace,
        };
        (_stepBytes, WrittenBytes, _underWay) = (_stepBytes + write.Object.Length, WrittenBytes + write.Object.Length, _underWay + 1);
        _nodes.Add(node);
        context.SendToStore(write);
        return true;
    }
}

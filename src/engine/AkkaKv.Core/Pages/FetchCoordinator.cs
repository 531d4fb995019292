using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <param name="Merged">The merge of the held set with a source's, with all its pages saved; null when none was fetched.</param>
/// <param name="HasHeardAll">Without a merge: all sources have answered, so none has the wanted version.</param>
internal sealed record FetchEnded(StoreKey Key, Address Fetch, SiblingSet? Merged, bool HasHeardAll, long WrittenBytes, bool LacksSpace)
    : Message, IPageNews;

/// <summary>Ends a fetch early.</summary>
internal sealed record FetchCancelled : Message;

/// <summary>A request waits for the fetch of a repair, which therefore pauses no longer.</summary>
internal sealed record FetchHurried : Message;

/// <summary>Catches up with the first source that has seen the wanted writes: copies its version, and merges the held one.</summary>
/// <remarks>The result is saved while it grows, so its size does not matter. No head names it before the replica takes it.</remarks>
internal sealed class FetchCoordinator(
    PageStore pages, PageSource source, SiblingSet held, VersionVector wanted, NodeId[] nodes, Address replica) : Actor
{
    // A source that has begun to answer gets more time, because another one would start again.
    private const int TriesMax = 5;

    // Where few entries differ, digests are cheaper than entries down to this share of a full response.
    private const int SparseShare = 32;

    private const int DetoursMax = 3;

    private readonly PageWriter _writer = new(pages, source);
    private readonly List<TreeCopy> _copies = [];
    private (EntryTree[] Trees, Action<IActorContext> Then) _saving;
    private PageFetchRequest? _request;
    private ObjectHead _offer = ObjectHead.Empty;
    private TimerId _timer;
    private NodeId[]? _detours;
    private NodeId? _via;
    private ulong _snapshot;
    private ulong _ticket;
    private long _unsavedBytes;
    private int _node = -1;
    private int _tries;
    private TimeSpan _pausesUntil;
    private PageFetchRequest? _delayed;
    private bool _isHurried;
    private bool _isCancelled;
    private bool _hasHeardAll = true;

    /// <summary>The nodes through which a silent source is asked too, because only its link may be down.</summary>
    public IReadOnlyList<NodeId> ThirdNodes { get; init; } = [];

    /// <summary>A full store takes the pages.</summary>
    public bool UsesReserve { get => _writer.FreesSpace; init => _writer.FreesSpace = value; }

    /// <summary>The digest of a draft that it copies instead, without a merge; 0 for none.</summary>
    public ulong Draft { get; init; }

    public PageOptions Options { get; init; } = pages.Options;

    /// <summary>The sources that count for the <see cref="FarLink"/>, on which it has begun. Null unless it is such a repair.</summary>
    public NodeId[]? FarSources { get; init; }

    private bool IsPaced => !_isHurried && FarSources?.Contains(nodes[_node]) is true;

    public override void Start(IActorContext context) => AskNextNode(context);

    public override void Receive(IActorContext context, Message message)
    {
        if (Draft == 0)
            Handle(context, message);
        else
            pages.Scan(() => Handle(context, message));
    }

    private void Handle(IActorContext context, Message message)
    {
        try
        {
            switch (message)
            {
                case PageFetchResponse response when response.Ticket >= _request?.Ticket && response.Ticket <= _ticket:
                    OnResponse(context, response);
                    break;
                case ResponseLate when _snapshot == 0 && _detours is null: AskByDetours(context); break;
                case ResponseLate when _snapshot != 0 && _tries < TriesMax: Send(context); break;
                case ResponseLate: GiveUpNode(context); break;
                case StoreWriteResponse done when _writer.OnWritten(context, done): OnSaved(context); break;
                case SaveDue: OnSaved(context); break;
                case PauseEnded or FetchHurried: Resume(context, isHurried: message is FetchHurried); break;
                case FetchCancelled when _writer.IsWriting: _isCancelled = true; break; // A sweep would miss these pages.
                case FetchCancelled: Fail(context); break;
                default: break; // Reply to a different request; ignore.
            }
        }
        catch (PageUnavailableException failure)
        {
            PageStore.Report(context, failure);
            Fail(context);
        }
    }

    private void AskNextNode(IActorContext context)
    {
        EndSnapshot(context);
        (_detours, _via) = (null, null);
        if (++_node < nodes.Length)
            Ask(context, new PageFetchRequest(source.Key, Snapshot: 0, ++_ticket, context.Self) { Draft = Draft });
        else
            End(context, merged: null);
    }

    private void GiveUpNode(IActorContext context)
    {
        _hasHeardAll = false;
        AskNextNode(context);
    }

    private void Ask(IActorContext context, PageFetchRequest request)
    {
        if (!_isHurried && context.Now < _pausesUntil)
        {
            _delayed = request;
            context.StartTimer(_pausesUntil - context.Now, new PauseEnded());
            return;
        }

        (_request, _tries) = (request, 0);
        Send(context);
    }

    private void Resume(IActorContext context, bool isHurried)
    {
        (PageFetchRequest? request, _delayed, _pausesUntil, _isHurried) = (_delayed, null, default, _isHurried || isHurried);
        if (request is not null)
            Ask(context, request);
    }

    private void Send(IActorContext context)
    {
        Send(context, _request!, _via);
        _timer = context.StartTimer(Options.FetchTimeout * (_snapshot == 0 ? 0.5 : ++_tries), new ResponseLate());
    }

    private void Send(IActorContext context, PageFetchRequest request, NodeId? via) =>
        context.Send(replica with { Node = via ?? nodes[_node] }, via is null ? request : request with { Source = nodes[_node] });

    // Each way has its own ticket. The first response decides the way of the further requests.
    private void AskByDetours(IActorContext context)
    {
        _detours = [.. ThirdNodes.Except([replica.Node, nodes[_node]]).Take(DetoursMax)];
        Array.ForEach(_detours, via => Send(context, _request! with { Ticket = ++_ticket }, via));
        _timer = context.StartTimer(Options.FetchTimeout / 2, new ResponseLate());
    }

    private void OnResponse(IActorContext context, PageFetchResponse response)
    {
        (PageFetchRequest request, _request) = (_request!, null);
        context.CancelTimer(_timer);
        _via = response.Ticket == request.Ticket ? _via : _detours![response.Ticket - request.Ticket - 1];
        if (IsPaced)
            _pausesUntil = context.Now + pages.Far.PauseAfter(context.Now, response.Content.Length + response.Digests.Length);
        if (response.IsDone && request.Snapshot == 0)
            OnOffer(context, response);
        else if (!response.IsDone || !_copies[request.OfIndex ? 1 : 0].TryTake(response))
            GiveUpNode(context);
        else if ((_unsavedBytes += response.Content.Length) > Options.FetchBytes)
            Save(context, [_copies[0].Tree, _copies[1].Tree], Copy);
        else
            Copy(context);
    }

    private void OnOffer(IActorContext context, PageFetchResponse response)
    {
        _snapshot = response.Snapshot;
        List<RangeDigest> roots = RangeDigest.Decode(response.Digests);
        if (!ObjectHead.TryDecode(response.Content, out _offer) || (_offer.IsPaged && (roots.Count != 2 || _snapshot == 0))
            || !_offer.Seen.Join(held.Seen).IsReadable)
        {
            GiveUpNode(context);
        }
        else if (Draft != 0 ? _offer.Digest != Draft : !_offer.Seen.Covers(wanted) || ObjectHead.Of(held).Includes(_offer))
        {
            AskNextNode(context);
        }
        else if (!_offer.IsPaged)
        {
            Finish(context, new SetMerge(held, _offer.Set).Finish());
        }
        else
        {
            // The entries that an earlier source has sent are probably this one's too.
            EntryTree own = held.IsPaged ? held.StoredEntries : source.EmptyTree;
            EntryTree[] starts = _copies.Count > 0 ? [_copies[0].Tree, _copies[1].Tree] : [own, own.Index];
            _copies.Clear();
            _copies.AddRange(starts.Zip(roots, (start, root) => new TreeCopy(new EntryTree(start.Root, source), root)));
            Copy(context);
        }
    }

    // The index is copied too: built here, it would be written in random order.
    private void Copy(IActorContext context)
    {
        foreach (TreeCopy copy in _copies)
        {
            if (copy.FindDifference() is not (var count, var isDense))
                continue;
            Ask(context, new PageFetchRequest(source.Key, _snapshot, ++_ticket, context.Self)
            {
                Draft = Draft,
                OfIndex = copy == _copies[1],
                Start = copy.Copied,
                Count = count,
                BytesMax = Math.Min(Options.FetchBytes, IsPaced ? pages.Far.ResponseBytesMax : int.MaxValue) / (isDense ? 1 : SparseShare),
            });
            return;
        }

        var entries = new EntryTree(_copies[0].Tree.Root, source, _copies[1].Tree);
        if (!_copies[1].IsEqual || !_offer.Describes(entries) || Deltas.Complete(_offer, entries) is not { } theirs)
            GiveUpNode(context);
        else if (Draft != 0)
            Finish(context, theirs);
        else
            Merge(context, new SetMerge(theirs, held));
    }

    private void Merge(IActorContext context, SetMerge merge)
    {
        merge.Step(Options.ChangeListPlacesMax, Options.FetchBytes);
        if (merge.IsComplete || !merge.Entries.IsPaged)
            Finish(context, merge.Finish());
        else
            Save(context, [merge.Entries, merge.Entries.Index], then => Merge(then, merge));
    }

    private void Finish(IActorContext context, SiblingSet merged) =>
        Save(context, merged.IsPaged ? [merged.StoredEntries, merged.StoredEntries.Index] : [], then => End(then, merged));

    private void Save(IActorContext context, EntryTree[] trees, Action<IActorContext> then)
    {
        (_saving, _unsavedBytes) = ((trees, then), 0);
        if (!_writer.TryBeginStep(context, 4 * Options.StepPages, trees))
            then(context);
    }

    private void OnSaved(IActorContext context)
    {
        if (_writer.HasFailed || _isCancelled)
            Fail(context);
        else
            Save(context, _saving.Trees, _saving.Then);
    }

    private void EndSnapshot(IActorContext context)
    {
        if (_snapshot != 0)
            Send(context, new PageFetchRequest(source.Key, _snapshot, ++_ticket, context.Self), _via);
        _snapshot = 0;
    }

    private void Fail(IActorContext context)
    {
        _hasHeardAll = false;
        End(context, merged: null);
    }

    private void End(IActorContext context, SiblingSet? merged)
    {
        EndSnapshot(context);
        if (FarSources is not null)
            pages.Far.End();
        context.Send(replica, new FetchEnded(source.Key, context.Self, merged, _hasHeardAll, _writer.WrittenBytes, _writer.LacksSpace));
        context.Stop();
    }

    private sealed record ResponseLate : Message;

    private sealed record PauseEnded : Message;
}

using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;

namespace AkkaKv.Storage.Index;

/// <summary>The objects of one loop whose newest version is a patch of their record. See ADR 93.</summary>
/// <remarks>
/// A patch is stored as a page with a reserved number, which no scan lists. Invariant: it is removed only after the write that replaces it
/// is complete, because a full disk may refuse that write and take the removal.
/// </remarks>
internal sealed class ObjectPatches(KeyIndex objects, KeyIndex pages)
{
    private const ulong PageNumber = ulong.MaxValue;

    // The numbers of the objects' entries.
    private readonly HashSet<int> _patched = [];
    private readonly Dictionary<StoreKey, int> _underWay = [];
    private readonly Queue<StoreKey> _suspects = new();

    public static StoreKey KeyOf(StoreKey owner) => PageKeys.Of(owner, PageNumber);

    public static bool IsPatch(ReadOnlySpan<byte> key) =>
        key is [0, ..] && key.Length > sizeof(ulong) && !key[^sizeof(ulong)..].ContainsAnyExcept(byte.MaxValue);

    public bool Has(int number) => _patched.Count > 0 && _patched.Contains(number);

    /// <summary>Finds the patches after an opening, which has described their objects by the records alone.</summary>
    public void Load() => pages.Visit(0, int.MaxValue, (key, _) =>
    {
        if (!IsPatch(key))
            return;
        StoreKey owner = PageKeys.OwnerOf(StoreKey.OfStored(key.ToArray()));
        if (objects.Find(owner.Span, owner.Hash) is null)
            _suspects.Enqueue(owner);
        else
            Attach(owner, state: default);
    });

    public void OnStaged(StoreKey owner) => _underWay[owner] = _underWay.GetValueOrDefault(owner) + 1;

    /// <param name="written">Null when the patch was not stored.</param>
    public void OnWritten(StoreKey owner, RecordLife? written)
    {
        if (--_underWay[owner] == 0)
            _underWay.Remove(owner);
        if (written is { } life)
            objects.SetLife(Attach(owner, life.State), life);
        else
            _suspects.Enqueue(owner);
    }

    /// <summary>The object's record is about to be replaced or removed, or was replaced before a crash.</summary>
    public void OnReplaced(StoreKey owner)
    {
        if (_patched.Count > 0 && _patched.Remove(NumberOf(owner)))
            _suspects.Enqueue(owner);
    }

    public void OnRemovalFailed(StoreKey owner) => _suspects.Enqueue(owner);

    /// <returns>The key of a patch that no object uses; null for none.</returns>
    public StoreKey? TakeUnused()
    {
        while (_suspects.TryDequeue(out StoreKey? owner))
        {
            if (!_underWay.ContainsKey(owner) && !Has(NumberOf(owner)))
                return KeyOf(owner);
        }

        return null;
    }

    private int NumberOf(StoreKey owner) => objects.NumberOf(owner.Bytes.Span, owner.Hash);

    private int Attach(StoreKey owner, in IndexState state)
    {
        bool isStored = objects.TryFind(owner.Bytes.Span, owner.Hash, out var at, out int bytes);
        Invariant.Require(isStored, "a patch follows a stored object", owner);
        int number = objects.Put(owner.Bytes.Span, owner.Hash, at, bytes, state);
        _patched.Add(number);
        return number;
    }
}

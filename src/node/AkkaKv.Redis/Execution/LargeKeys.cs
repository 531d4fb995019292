using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>The keys of a transaction that have large drafts. Its steps wait for their pages, and its commit for their owners.</summary>
/// <param name="send">Sends one request of the transaction.</param>
internal sealed class LargeKeys(Func<IReadOnlyList<KeyStep>, ValueTask<Reply[]>> send)
{
    private const int PauseMillisMax = 50;

    // By the objects of the keys, because the strong keys of one tag share a draft.
    private readonly HashSet<EntryKey> _large = [];
    private readonly Dictionary<EntryKey, long> _writtenBytes = [];

    /// <summary>The next step of the key makes its draft large.</summary>
    public void Add(EntryKey key) => _large.Add(ObjectOf(key));

    /// <summary>Runs steps, and waits until the drafts among their keys take further ones.</summary>
    public async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        foreach (KeyStep step in steps)
            Count(step);
        KeyStep[] paces = StepsOf(PieceSteps.PaceName, steps.Select(static step => step.Key).Distinct());
        Reply[] replies = await send([.. steps, .. paces]);
        await RepeatAsync(paces, replies[steps.Count..]);
        return replies[..steps.Count];
    }

    /// <param name="used">All keys of the transaction. The strong keys of one tag share a draft, and each may have unsent writes.</param>
    public async ValueTask SealAsync(IEnumerable<EntryKey> used)
    {
        KeyStep[] seals = StepsOf(PieceSteps.SealName, used);
        if (seals.Length > 0)
            await RepeatAsync(seals, await send(seals));
    }

    private static EntryKey ObjectOf(EntryKey key) =>
        StrongNames.IsStrong(key.Bucket) ? key with { Name = StrongNames.RegisterOf(key.Name.Span).ToArray() } : key;

    // A leader would have to try the intent of so many changes in one step.
    private void Count(KeyStep step)
    {
        if (KeyCommand.ByName.GetValueOrDefault(step.Request.Name) is not { Writes: true, IsInternal: false })
            return;
        EntryKey key = ObjectOf(step.Key);
        bool isFirst = !_writtenBytes.TryGetValue(key, out long earlier);
        if ((_writtenBytes[key] = earlier + step.Request.Bytes) > PieceSteps.UntriedBytesMax && !isFirst)
            _large.Add(key);
    }

    private KeyStep[] StepsOf(string name, IEnumerable<EntryKey> keys) =>
    [
        .. keys.Where(key => _large.Contains(ObjectOf(key)))
            .Select(key => new KeyStep(key, Request.Of(name, key.Name.ToArray()))),
    ];

    private async ValueTask RepeatAsync(KeyStep[] steps, Reply[] replies)
    {
        for (int tries = 0; Array.Exists(replies, static reply => reply.Number == 0); tries++)
        {
            await Task.Delay(Math.Min(1 + (tries / 4), PauseMillisMax));
            replies = await send(steps);
        }
    }
}

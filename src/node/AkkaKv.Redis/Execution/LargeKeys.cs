using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Redis.Execution;

/// <summary>The keys of a transaction that have large drafts. Its steps wait for their pages, and its commit for their owners.</summary>
/// <param name="send">Sends one request of the transaction.</param>
internal sealed class LargeKeys(Func<IReadOnlyList<KeyStep>, ValueTask<Reply[]>> send)
{
    private const int PauseMillisMax = 50;

    private readonly List<EntryKey> _keys = [];

    /// <summary>The next step of the key makes its draft large.</summary>
    public void Add(EntryKey key) => _keys.Add(key);

    /// <summary>Runs steps, and waits until the drafts among their keys take further ones.</summary>
    public async ValueTask<Reply[]> RunAsync(IReadOnlyList<KeyStep> steps)
    {
        KeyStep[] paces = StepsOf(PieceSteps.PaceName, steps.Select(static step => step.Key).Distinct());
        Reply[] replies = await send([.. steps, .. paces]);
        await RepeatAsync(paces, replies[steps.Count..]);
        return replies[..steps.Count];
    }

    /// <param name="used">All keys of the transaction. The strong keys of one tag share a draft, and each may have unsent writes.</param>
    public async ValueTask SealAsync(IEnumerable<EntryKey> used)
    {
        KeyStep[] seals = StepsOf(PieceSteps.SealName, used);
        await RepeatAsync(seals, await send(seals));
    }

    private KeyStep[] StepsOf(string name, IEnumerable<EntryKey> keys) =>
    [
        .. keys.Where(key => _keys.Exists(large => StrongNames.ShareObject(large, key)))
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

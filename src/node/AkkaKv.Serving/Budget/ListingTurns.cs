using AkkaKv.Api;

namespace AkkaKv.Serving.Budget;

/// <summary>Lets a few listings run at once. The others wait, and none takes a place of the node's other requests.</summary>
internal sealed class ListingTurns(IAkkaKvNode node, int atOnce)
{
    /// <summary>The pages and counts that a node makes at once. Each holds some MiB of keys.</summary>
    public const int PagesAtOnce = 4;

    /// <summary>The calls to the owners that one page has under way. Enough to share the system calls between nodes.</summary>
    public const int CallsOfPage = 64;

    // Longer than the timeout of a request, because a refused page wastes all earlier pages of its listing.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly TurnQueue turns = new(node, () => atOnce);

    /// <summary>The listings that wait.</summary>
    public int Waiting => turns.Count;

    /// <summary>Waits for a turn, which lasts until <see cref="Leave"/>.</summary>
    /// <returns>The refusal; null for a turn.</returns>
    public async ValueTask<KvError?> EnterAsync(CancellationToken cancellation)
    {
        if (await turns.TryEnterAsync(1, Patience, reserve: null, cancellation))
            return null;
        node.CountShedRequest();
        return NodeErrors.AtLimit(
            $"{turns.CountMax} listings that wait for their turn (Limits:RequestsInFlightMax), each for at most {Patience.TotalSeconds} s");
    }

    public void Leave() => turns.Leave(1);
}

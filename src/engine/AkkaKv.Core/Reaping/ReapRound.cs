using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping;

/// <summary>A request to all members about some dead keys, and their responses.</summary>
internal sealed class ReapRound(ulong number, IReadOnlyList<DeadKey> keys, NodeId[] members)
{
    private readonly ReapCheckResponse?[] _responses = new ReapCheckResponse?[members.Length];

    public ulong Number => number;

    public IReadOnlyList<DeadKey> Keys => keys;

    public bool IsComplete => Array.TrueForAll(_responses, static one => one is not null);

    /// <summary>Adds a response. Ignores one of a non-member, a second one, and one of the wrong length.</summary>
    public void Add(ReapCheckResponse done)
    {
        int member = Array.IndexOf(members, done.Member);
        if (member >= 0 && done.Verdicts.Count == keys.Count)
            _responses[member] ??= done;
    }

    /// <summary>The combined verdict of a key: the worst verdict of any member.</summary>
    public ReapVerdict VerdictOf(int key) => _responses.Max(one => one?.Verdicts[key] ?? ReapVerdict.Unsure);
}

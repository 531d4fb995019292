using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Brings a transaction the <see cref="ValueCopies"/> of its keys at other nodes, with the first round that takes each.</summary>
internal sealed class CopyFetch(ClientTransactions all, TransactionAttempt attempt)
{
    // The last steps of the present round.
    private readonly List<TransactionStep> _dumps = [];

    public int Count => _dumps.Count;

    /// <returns>The steps of a round, and after them the dumps.</returns>
    public IReadOnlyList<TransactionStep> AddTo(IActorContext context, IReadOnlyList<TransactionStep> steps, Workspace workspace)
    {
        _dumps.Clear();
        foreach ((EntryKey key, CommandOperation? command) in steps)
        {
            if (command is not (null or { Command.IsInternal: false }) || StrongNames.IsStrong(key.Bucket)
                || (attempt.CallsDrafts && all.LeaderOf(context, key)?.Leader == context.Self.Node))
                continue;
            workspace.Copies ??= new ValueCopies(all.Calls.View.Options.Limits.ValueBytesMax, new RandomSource(attempt.Number));
            if (workspace.Copies.AskFor(key) is { } dump)
                _dumps.Add(dump);
        }

        return _dumps.Count == 0 ? steps : [.. steps, .. _dumps];
    }

    /// <param name="results">Those of the whole round.</param>
    public void Take(OperationResult[] results, Workspace workspace)
    {
        for (int at = 0; at < _dumps.Count; at++)
            workspace.Copies!.Add(_dumps[at].Key, new Reply(results[^(_dumps.Count - at)].Reply));
    }
}

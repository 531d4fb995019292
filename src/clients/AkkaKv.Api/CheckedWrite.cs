namespace AkkaKv.Api;

/// <summary>A write with a condition on the key's values: it reads, checks, and writes if the key is still unchanged.</summary>
/// <param name="key">The key.</param>
/// <param name="own">The writer's context; null for none.</param>
/// <param name="asked">The writer's options.</param>
internal sealed class CheckedWrite(EntryKey key, CausalContext? own, RequestOptions asked)
{
    private const int AttemptsMax = 16;

    public required Func<IReadOnlyList<Sibling>, bool> Holds { get; init; }

    /// <summary>The condition holds only for values that the writer knows.</summary>
    public required bool NamesValues { get; init; }

    /// <param name="read">Reads the key in this mode. A fallback could lack the key, and so fail a condition that holds.</param>
    /// <param name="write">Writes with this context, as <see cref="WriteOrder.IfUnchanged"/>.</param>
    public async ValueTask<KvResult<WriteReceipt>> RunAsync(
        Func<QuorumMode, ValueTask<KvResult<EntrySnapshot>>> read, Func<CausalContext?, ValueTask<KvResult<WriteReceipt>>> write)
    {
        if (OrderErrors.RefusalOf(asked) is { } undefined)
            return undefined;
        for (int attempt = 1; attempt <= AttemptsMax; attempt++)
        {
            if (!(await read(QuorumMode.Strict).ConfigureAwait(false)).TryGetValue(out EntrySnapshot? entry, out KvError? error))
                return error;
            if (!Holds(entry.Siblings))
                return RequestErrors.PreconditionFailed(entry.Siblings);

            // The writer's context is out of date, and nothing else permits it to replace the values that it has not read.
            if (attempt > 1 && own is not null && entry.Found && !NamesValues && asked.Order != WriteOrder.Replace)
                return OrderErrors.Changed();
            CausalContext? context = attempt == 1 ? own ?? entry.Context : entry.Context;
            KvResult<WriteReceipt> written = await write(context).ConfigureAwait(false);
            if (written.Error is not { Code: KvErrorCode.PreconditionFailed, Outcome: KvOutcome.NotAttempted }
                || StrongNames.IsStrong(key.Bucket))
                return written;
        }

        return OrderErrors.Contended(AttemptsMax);
    }
}

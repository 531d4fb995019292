using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Api.Strong;

namespace AkkaKv.Extensions.Ids;

/// <summary>Issues ids from blocks, and requests the next block when half of the current one is used. It needs no clock.</summary>
/// <remarks>It holds at most two blocks. Their unused ids are lost with the process.</remarks>
public sealed class BlockIdGenerator : IIdGenerator
{
    private readonly Func<Task<long[]>> _fetch;
    private readonly Lock _lock = new();
    private long[] _block = [];
    private int _used;
    private Task<long[]>? _next;

    private BlockIdGenerator(Func<Task<long[]>> fetch) => _fetch = fetch;

    /// <summary>Ids that the nodes make. The time in a Snowflake id is when its block was requested.</summary>
    /// <param name="ids"><see cref="IAkkaKvClient.Ids"/>.</param>
    /// <param name="scheme">Snowflake, ticket or increment.</param>
    /// <param name="blockSize">1 to <see cref="IIdService.CountMax"/>.</param>
    public static BlockIdGenerator FromNodes(IIdService ids, IdScheme scheme = IdScheme.Snowflake, int blockSize = 1_000)
    {
        ArgumentNullException.ThrowIfNull(ids);
        CheckSize(blockSize);
        if (scheme is not (IdScheme.Snowflake or IdScheme.Ticket or IdScheme.Increment))
            throw new ArgumentException($"The scheme must be Snowflake, Ticket or Increment; found {scheme}.", nameof(scheme));
        return new BlockIdGenerator(async () =>
        {
            IdBatch batch = (await ids.NextAsync(scheme, blockSize).ConfigureAwait(false)).Value;
            return [.. batch.Ids.Select(static id => long.Parse(id, CultureInfo.InvariantCulture))];
        });
    }

    /// <summary>Small numbers from a named sequence (HiLo). Generators of one sequence may have different block sizes.</summary>
    /// <param name="bucket">The bucket of the sequence.</param>
    /// <param name="name">The key that holds the last reserved number, as decimal text.</param>
    /// <param name="blockSize">1 to <see cref="IIdService.CountMax"/>.</param>
    /// <param name="startsAt">The smallest number, at least 1. A sequence that is behind skips to it.</param>
    public static BlockIdGenerator FromSequence(IStrongBucket bucket, string name, int blockSize = 100, long startsAt = 1)
    {
        ArgumentNullException.ThrowIfNull(bucket);
        ArgumentException.ThrowIfNullOrEmpty(name);
        CheckSize(blockSize);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(startsAt);
        return new BlockIdGenerator(new StrongSequence(bucket, name, blockSize, startsAt).ReserveAsync);
    }

    /// <inheritdoc/>
    public async ValueTask<long> NextAsync(CancellationToken cancellationToken = default)
    {
        long id;
        while (!TryTake(out id, out Task? pending))
            await pending.WaitAsync(cancellationToken).ConfigureAwait(false);
        return id;
    }

    private static void CheckSize(int blockSize)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(blockSize);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(blockSize, IIdService.CountMax);
    }

    private bool TryTake(out long id, [NotNullWhen(false)] out Task? pending)
    {
        lock (_lock)
        {
            (id, pending) = (0, null);
            if (_used == _block.Length && _next is { IsCompletedSuccessfully: true })
                (_block, _used, _next) = (_next.Result, 0, null);

            // A request that has already failed says nothing about the present, so it is sent again.
            if (_used == _block.Length)
            {
                pending = _next is null or { Exception: not null } or { IsCanceled: true } ? _next = Task.Run(_fetch) : _next;
                return false;
            }

            id = _block[_used++];
            if (_used >= _block.Length / 2)
                _next ??= Task.Run(_fetch);
            return true;
        }
    }
}

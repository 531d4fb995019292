using System.Globalization;

namespace AkkaKv.Api;

/// <summary>Ids as numbers. Each call is a request; an <see cref="IIdGenerator"/> needs none. See docs/using/ids.md.</summary>
public static class NumericIds
{
    /// <summary>Makes one id.</summary>
    /// <inheritdoc cref="NextNumbersAsync" path="/exception"/>
    public static async ValueTask<long> NextNumberAsync(
        this IIdService ids, IdScheme scheme = IdScheme.Snowflake, CancellationToken cancellationToken = default) =>
        (await ids.NextNumbersAsync(1, scheme, cancellationToken).ConfigureAwait(false))[0];

    /// <summary>Makes 1 to <see cref="IIdService.CountMax"/> ids.</summary>
    /// <exception cref="ArgumentException">The ids of the scheme are UUIDs.</exception>
    /// <exception cref="AkkaKvException">The cluster has made no ids.</exception>
    public static async ValueTask<long[]> NextNumbersAsync(
        this IIdService ids, int count, IdScheme scheme = IdScheme.Snowflake, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(ids);
        if (scheme is IdScheme.UuidV4 or IdScheme.UuidV7)
            throw new ArgumentException($"The scheme must make numbers; found {scheme}. Use NextAsync for UUIDs.", nameof(scheme));
        IdBatch batch = (await ids.NextAsync(scheme, count, cancellationToken).ConfigureAwait(false)).Value;
        return [.. batch.Ids.Select(static id => long.Parse(id, CultureInfo.InvariantCulture))];
    }
}

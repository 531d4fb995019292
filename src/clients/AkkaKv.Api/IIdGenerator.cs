namespace AkkaKv.Api;

/// <summary>Unique ids without a request for each. Safe for concurrent use. See docs/using/ids.md.</summary>
public interface IIdGenerator
{
    /// <summary>The next id. The call completes at once, unless the generator must wait for the cluster.</summary>
    /// <exception cref="AkkaKvException">No id can be made now; the error has the reason.</exception>
    ValueTask<long> NextAsync(CancellationToken cancellationToken = default);
}

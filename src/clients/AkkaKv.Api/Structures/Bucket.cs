namespace AkkaKv.Api.Structures;

/// <summary>The structured values of a store.</summary>
public static class StructuredStore
{
    /// <summary>The keys of a bucket by their types. It sends nothing.</summary>
    /// <param name="store">The store.</param>
    /// <param name="name">The bucket's name.</param>
    /// <param name="options">For all requests; null for the defaults.</param>
    public static Bucket Bucket(this IKeyValueStore store, string name, RequestOptions? options = null) => new(store, name, options);

    /// <summary>Runs an update at an owner of the key.</summary>
    /// <returns>
    /// The receipt has the <see cref="WriteReceipt.Results"/>. After <see cref="KvOutcome.Indeterminate"/>, repeat only an update with an
    /// <see cref="Update.Id"/>.
    /// </returns>
    public static ValueTask<KvResult<WriteReceipt>> UpdateAsync(
        this IKeyValueStore store,
        EntryKey key,
        Update update,
        RequestOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return store.PutAsync(key, update.ToPut(), options, cancellationToken);
    }
}

/// <summary>The keys of a bucket by their types. A key is created by its first change.</summary>
public sealed class Bucket(IKeyValueStore store, string name, RequestOptions? options)
{
    /// <summary>A number to which concurrent increments all add.</summary>
    public CounterKey Counter(string key) => new(KeyOf(key));

    /// <summary>Strings, of which a concurrent addition wins against a removal.</summary>
    public SetKey Set(string key) => new(KeyOf(key));

    /// <summary>JSON values in an order.</summary>
    public ListKey List(string key) => new(KeyOf(key));

    /// <summary>A switch, of which a concurrent enabling wins.</summary>
    public FlagKey Flag(string key) => new(KeyOf(key));

    /// <summary>Any structured value, as JSON.</summary>
    public DocumentKey Document(string key) => KeyOf(key);

    private DocumentKey KeyOf(string key) => new(store, EntryKey.FromText(name, key), options);
}

/// <summary>A value that was read, or the result of a change.</summary>
/// <param name="Value">The value.</param>
/// <param name="Context">For <see cref="Update.Context"/>; null when the key was never written.</param>
public sealed record Observed<T>(T Value, CausalContext? Context);

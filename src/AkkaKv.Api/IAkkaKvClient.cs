namespace AkkaKv.Api;

/// <summary>What an application uses of a cluster, through a network client or through a node in its own process.</summary>
/// <remarks>Share one instance: it is safe for concurrent use.</remarks>
public interface IAkkaKvClient : IKeyValueStore, IStrongStore, IKeyLister, IKeyWatcher
{
    /// <summary>Unique ids.</summary>
    IIdService Ids { get; }
}

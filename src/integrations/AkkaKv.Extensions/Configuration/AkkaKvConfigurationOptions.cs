namespace AkkaKv.Extensions.Configuration;

/// <summary>How a bucket is read as configuration.</summary>
public sealed record AkkaKvConfigurationOptions
{
    /// <summary>Only keys that begin with this are settings. It is not part of their names.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>If the first read fails, the application starts without these settings and gets them later. By default it throws.</summary>
    public bool Optional { get; init; }

    /// <summary>Follows changes by a watch. While a node has a watcher, it receives an event for every write of the cluster.</summary>
    public bool ReloadOnChange { get; init; } = true;

    /// <summary>The pause after a failed reload: more than zero, and at most one hour. Further failures double it five times.</summary>
    public TimeSpan RetryDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>With more keys a read fails. This protects the memory of an application that names a wrong bucket.</summary>
    public int KeysMax { get; init; } = 10_000;

    /// <summary>Receives each failure that is not thrown; the last settings remain. It must not throw.</summary>
    public Action<Exception>? OnError { get; init; }
}

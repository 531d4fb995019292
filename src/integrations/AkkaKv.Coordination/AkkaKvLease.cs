using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;

namespace AkkaKv.Coordination;

/// <summary>A lease of Akka.Coordination as a lock in a strong bucket: for the split brain resolver, singletons and sharding.</summary>
public sealed class AkkaKvLease : Lease
{
    /// <summary>The value for <c>lease-implementation</c> and <c>use-lease</c>.</summary>
    public const string ConfigPath = "akka.coordination.lease.akkakv";

    private readonly Lock _lock = new();
    private readonly LeaseClients _clients;
    private readonly IStrongBucket _bucket;
    private Task _previous = Task.CompletedTask;
    private volatile HeldLock? _held;
    private CancellationTokenRegistration _onLost;

    /// <summary>Called by Akka's <see cref="LeaseProvider"/>.</summary>
    /// <exception cref="ConfigurationException">An endpoint, the bucket, the timeout or a security setting is invalid.</exception>
    public AkkaKvLease(LeaseSettings settings, ExtendedActorSystem system)
        : base(settings)
    {
        string bucket = settings.LeaseConfig.GetString("bucket", StrongBuckets.Locks);
        if (!StrongNames.IsStrong(bucket) || settings.TimeoutSettings.HeartbeatTimeout > StrongStep.LeaseMax)
            throw new ConfigurationException($"{ConfigPath} must have a bucket like \"strong:locks\" and a heartbeat-timeout up to 1 h.");
        _clients = system.WithExtension<LeaseClients, LeaseClientsProvider>();
        _bucket = _clients.Of(settings.LeaseConfig).StrongBucket(bucket);
    }

    /// <summary>The HOCON of the lease, to add to that of the system.</summary>
    /// <param name="endpoints">The HTTP addresses of the store's nodes.</param>
    public static Config ConfigOf(params IEnumerable<Uri> endpoints) => ConfigurationFactory.ParseString($$"""
        {{ConfigPath}} {
          lease-class = "AkkaKv.Coordination.AkkaKvLease, AkkaKv.Coordination"
          endpoints = [{{string.Join(", ", endpoints.Select(static url => $"\"{url}\""))}}]
        }
        """);

    /// <inheritdoc/>
    public override Task<bool> Acquire() => Acquire(static _ => { });

    /// <inheritdoc/>
    public override Task<bool> Acquire(Action<Exception> leaseLostCallback) => InTurn(async () =>
    {
        if (!CheckLease() && !await TryAcquireAsync())
            return false;
        _onLost.Unregister();
        HeldLock held = _held!;
        _onLost = held.Lost.Register(() => leaseLostCallback?.Invoke(new LeaseException(
            $"The lease {Settings.LeaseName} was not renewed in time. {held.RenewalError?.Detail ?? "Check the connection to AkkaKv."}")));
        return true;
    });

    /// <inheritdoc/>
    public override Task<bool> Release() => _clients.FinishBeforeTermination(InTurn(async () =>
    {
        _onLost.Unregister();
        return _held is { } held && await held.ReleaseAsync() is { } error ? throw new LeaseException(error.Detail) : true;
    }));

    /// <inheritdoc/>
    public override bool CheckLease() => _held is { IsHeld: true };

    private async Task<bool> TryAcquireAsync()
    {
        // A holder with this owner's name may be alive, so the name is only a label. A restarted process waits as any other does.
        var options = new LockOptions
        {
            Lease = Settings.TimeoutSettings.HeartbeatTimeout, Wait = TimeSpan.Zero, Label = Settings.OwnerName,
        };
        _onLost.Unregister();
        if (_held is { } earlier && await earlier.ReleaseAsync() is { } unreleased)
            throw new LeaseException(unreleased.Detail);
        KvResult<HeldLock> result = await _bucket.LockAsync(Settings.LeaseName, options);
        _held = result.ValueOrDefault;
        return result.Error is { Code: not KvErrorCode.PreconditionFailed } error ? throw new LeaseException(error.Detail) : CheckLease();
    }

    // Akka calls from actors, which do not wait for one call before the next.
    private Task<bool> InTurn(Func<Task<bool>> call)
    {
        lock (_lock)
        {
            Task<bool> next = _previous.ContinueWith(_ => call(), TaskScheduler.Default).Unwrap();
            _previous = next;
            return next;
        }
    }
}

/// <summary>The clients that the leases of one actor system share; sharding has a lease for each shard.</summary>
internal sealed class LeaseClients : IExtension
{
    private readonly ConcurrentDictionary<(string Endpoints, TimeSpan Timeout, LeaseSecurity Security), AkkaKvClient> _clients = new();
    private readonly ConcurrentDictionary<Task, bool> _releases = new();

    // This ends the other renewals without a release: the other side of a split must not get the lease early.
    public LeaseClients(ActorSystem system) => system.RegisterOnTermination(() =>
    {
        // Each request ends within lease-operation-timeout.
        Task.WhenAll(_releases.Keys).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing).GetAwaiter().GetResult();
        _clients.Values.ToList().ForEach(static client => client.Dispose());
    });

    /// <summary>An actor releases its lease in PostStop, where it cannot wait for the result.</summary>
    public async Task<bool> FinishBeforeTermination(Task<bool> release)
    {
        _releases[release] = true;
        try
        {
            return await release.ConfigureAwait(false);
        }
        finally
        {
            _releases.TryRemove(release, out _);
        }
    }

    public AkkaKvClient Of(Config lease)
    {
        IList<string> urls = lease.GetStringList("endpoints", []);
        if (urls.Count == 0
            || !urls.All(static url => Uri.TryCreate(url, UriKind.Absolute, out Uri? uri) && uri.Scheme is "http" or "https"))
            throw new ConfigurationException($"{AkkaKvLease.ConfigPath}.endpoints must list URLs such as \"http://127.0.0.1:7001\".");
        return _clients.GetOrAdd(
            (string.Join(' ', urls), TimeoutSettings.Create(lease).OperationTimeout, LeaseSecurity.Of(lease)),
            static (key, urls) => Connect([.. urls.Select(static url => new Uri(url))], key.Timeout, key.Security),
            urls);
    }

    private static AkkaKvClient Connect(Uri[] endpoints, TimeSpan timeout, LeaseSecurity security)
    {
        try
        {
            return new(new() { Endpoints = endpoints, Deadline = timeout, Security = security.Read() }, TimeProvider.System, new Random());
        }
        catch (Exception invalid) when (invalid is ArgumentException or IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException($"{AkkaKvLease.ConfigPath} is invalid: {invalid.Message}", invalid);
        }
    }
}

internal sealed class LeaseClientsProvider : ExtensionIdProvider<LeaseClients>
{
    public override LeaseClients CreateExtension(ExtendedActorSystem system) => new(system);
}

using System.Collections.Immutable;
using Akka.Actor;
using Akka.Cluster;
using Akka.Discovery;
using Akka.Event;
using Akka.Management.Cluster.Bootstrap;
using AkkaKv.Node.Events;
using Newtonsoft.Json;
using static Akka.Discovery.ServiceDiscovery;
using static Akka.Management.Cluster.Bootstrap.ContactPoint.HttpBootstrapJsonProtocol;

namespace AkkaKv.Management;

/// <summary>Cluster bootstrap over mutual TLS, which the probes of Akka.Management cannot use. Its join decider decides. ADR 80.</summary>
internal sealed class TlsBootstrap
{
    // The seeds of a thousand members fit.
    private const int ResponseBytesMax = 1 << 20;

    private readonly RepetitionLimiter _repetitions = new(linesMax: 1, kindsMax: 64, TimeProvider.System);
    private readonly ManagementTls _tls;
    private readonly Cluster _cluster;
    private readonly ILoggingAdapter _log;
    private readonly ClusterBootstrapSettings _settings;
    private readonly ServiceDiscovery _discovery;
    private readonly IJoinDecider _decider;
    private ImmutableHashSet<ResolvedTarget> _contacts = [];
    private DateTimeOffset _contactsChangedAt = DateTimeOffset.Now;

    public TlsBootstrap(ActorSystem system, ManagementTls tls)
    {
        (_tls, _cluster, _log) = (tls, Cluster.Get(system), Logging.GetLogger(system, typeof(TlsBootstrap)));
        _settings = ClusterBootstrapSettings.Create(system.Settings.Config, _log);
        _discovery = Discovery.Get(system).LoadServiceDiscovery(_settings.ContactPointDiscovery.DiscoveryMethod);
        Type decider = Type.GetType(_settings.JoinDecider.ImplClass, throwOnError: true)!;
        _decider = (IJoinDecider)Activator.CreateInstance(decider, system, _settings)!;
    }

    private bool IsNeeded => !_cluster.IsTerminated && _cluster.State.Members.IsEmpty;

    /// <summary>Ends when the program has begun to join, or has stopped.</summary>
    public async Task RunAsync()
    {
        while (IsNeeded)
        {
            switch (await TryAsync("Discovery", DecideAsync))
            {
                case null:
                    _contacts = [];
                    break;
                case JoinSelf when IsNeeded:
                    _cluster.Join(_cluster.SelfAddress);
                    return;
                case JoinOtherSeedNodes others when IsNeeded && others.SeedNodes.Remove(_cluster.SelfAddress) is { Count: > 0 } seeds:
                    // The others may still list this program's previous process. As its own first seed it could found a second cluster.
                    _cluster.JoinSeedNodes(seeds);
                    return;
            }

            await Task.Delay(_settings.ContactPoint.ProbeInterval);
        }
    }

    private async Task<IJoinDecision> DecideAsync()
    {
        ClusterBootstrapSettings.ContactPointDiscoverySettings search = _settings.ContactPointDiscovery;
        var lookup = new Lookup(search.EffectiveName(_cluster.System), search.PortName, search.Protocol);
        Resolved found = await _discovery.Lookup(lookup, search.ResolveTimeout).WaitAsync(search.ResolveTimeout);
        DateTimeOffset now = DateTimeOffset.Now;
        if (!_contacts.SetEquals(found.Addresses))
            (_contacts, _contactsChangedAt) = ([.. found.Addresses], now);
        SeedNodesObservation?[] probes =
            await Task.WhenAll(_contacts.Select(contact => TryAsync($"The probe of {UrlOf(contact)}", () => ProbeAsync(contact))));

        // An attacker on the network can relay all probes to one program, even to this one. So each program counts once.
        var responses = probes.OfType<SeedNodesObservation>().DistinctBy(static response => response.SourceAddress);
        return await _decider.Decide(new(now, _contactsChangedAt, _contacts, [.. responses]));
    }

    private async Task<SeedNodesObservation> ProbeAsync(ResolvedTarget contact)
    {
        var handler = new SocketsHttpHandler { SslOptions = _tls.ClientOptions(contact.Address), AllowAutoRedirect = false };
        using var http = new HttpClient(handler);
        (http.Timeout, http.MaxResponseContentBufferSize) = (_settings.ContactPoint.ProbingFailureTimeout, ResponseBytesMax);
        string response = await http.GetStringAsync(new Uri(UrlOf(contact), ManagementRoutes.SeedsPath));
        return JsonConvert.DeserializeObject<SeedNodes>(response) is { SelfNode: { } self, Nodes: { } seeds }
            ? new SeedNodesObservation(DateTimeOffset.Now, contact, self, [.. seeds.Select(static seed => seed.Node)])
            : throw new InvalidDataException("The response is not a list of seeds.");
    }

    private Uri UrlOf(ResolvedTarget contact) =>
        new($"https://{contact.Address?.ToString() ?? contact.Host}:{contact.Port ?? _settings.ContactPoint.FallbackPort}");

    private async Task<T?> TryAsync<T>(string subject, Func<Task<T>> attempt)
        where T : class
    {
        try
        {
            return await attempt();
        }
#pragma warning disable CA1031 // Each method of discovery has its own exceptions, and the next round may succeed.
        catch (Exception cause)
#pragma warning restore CA1031
        {
            string text = $"{subject} failed: {cause.GetBaseException().Message.TrimEnd('.')}. Bootstrap tries again.";
            if (_repetitions.TryPass(subject, out long leftOut))
                _log.Warning("{0}", RepetitionLimiter.WithCount(text, leftOut));
            return null;
        }
    }
}

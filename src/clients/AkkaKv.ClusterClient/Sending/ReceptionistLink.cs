using Akka.Actor;
using AkkaKv.ClusterClient.Options;
using AkkaClient = Akka.Cluster.Tools.Client.ClusterClient;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>
/// Akka's cluster client, and its replacement. Once it knows two contacts it asks only those it knows, so when all of
/// them are gone it never returns to the initial ones. After a long silence it is started again from those.
/// </summary>
internal sealed class ReceptionistLink : IDisposable
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ActorSystem _system;
    private readonly AkkaKvClusterClientOptions _options;
    private readonly TimeProvider _time;
    private long? _silentSince;
    private bool _isDisposed;

    public ReceptionistLink(ActorSystem system, AkkaKvClusterClientOptions options, TimeProvider time)
    {
        (_system, _options, _time) = (system, options, time);
        Client = Start();
    }

    /// <summary>The cluster client at present.</summary>
    public IActorRef Client { get; private set; }

    /// <summary>A response arrived.</summary>
    public void Answered()
    {
        lock (_gate)
            _silentSince = null;
    }

    /// <summary>No response arrived to a request.</summary>
    /// <param name="sentAt">When it was sent, by the clock's timestamp.</param>
    public void Unanswered(long sentAt)
    {
        lock (_gate)
        {
            _silentSince ??= sentAt;
            if (_isDisposed || _time.GetElapsedTime(_silentSince.Value) < SilenceMax)
                return;
            _silentSince = null;
            _system.Stop(Client);
            Client = Start();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _system.Stop(Client);
        }
    }

    private IActorRef Start() => _system.ActorOf(AkkaClient.Props(_options.ToSettings()));
}

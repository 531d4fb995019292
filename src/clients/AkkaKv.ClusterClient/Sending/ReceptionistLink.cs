using Akka.Actor;
using AkkaKv.ClusterClient.Links;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.ClusterClient.Options;
using AkkaClient = Akka.Cluster.Tools.Client.ClusterClient;

namespace AkkaKv.ClusterClient.Sending;

/// <summary>Keeps a link to the gateway of the contact that Akka's cluster client has chosen.</summary>
/// <remarks>
/// While there are calls, each heartbeat asks through the receptionist which gateway that is. So the link follows the contact, and rests
/// while no gateway answers. Once Akka's client knows two contacts it asks only those it knows, so when all of them are gone it never
/// returns to the initial ones. After a long silence it is started again from those.
/// </remarks>
internal sealed class ReceptionistLink : IDisposable
{
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly ActorSystem _system;
    private readonly AkkaKvClusterClientOptions _options;
    private readonly TimeProvider _time;
    private TaskCompletionSource _nextAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private IActorRef _client;
    private Answer? _answer;
    private long? _askedAt;
    private long? _silentSince;
    private bool _isDisposed;

    public ReceptionistLink(ActorSystem system, AkkaKvClusterClientOptions options, TimeProvider time)
    {
        (_system, _options, _time) = (system, options, time);
        _client = Start();
    }

    private TimeSpan AnswerLife => _options.HeartbeatInterval + _options.AcceptableHeartbeatPause;

    /// <summary>Waits for a recent answer of a gateway.</summary>
    /// <returns>Null when none arrives in time.</returns>
    public async ValueTask<Answer?> FindAsync(TimeSpan limit, CancellationToken cancellationToken)
    {
        for (long start = _time.GetTimestamp(); ;)
        {
            if (Look(out Task next) is { } answer)
                return answer;
            TimeSpan left = limit - _time.GetElapsedTime(start);
            if (left <= TimeSpan.Zero)
                return null;
            await next.WaitAsync(left < _options.HeartbeatInterval ? left : _options.HeartbeatInterval, _time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _answer?.Link?.Tell(new RetireLink());
            (_isDisposed, _answer) = (true, null);
            _system.Stop(_client);
        }
    }

    private Answer? Look(out Task next)
    {
        lock (_gate)
        {
            long now = _time.GetTimestamp();
            if (!_isDisposed && (_askedAt is not { } asked || _time.GetElapsedTime(asked, now) >= _options.HeartbeatInterval))
                _ = AskAsync(_client, (_askedAt = now).Value);
            next = _nextAnswer.Task;
            return _answer is { } answer && _time.GetElapsedTime(answer.At, now) <= AnswerLife ? answer : null;
        }
    }

    private async Task AskAsync(IActorRef client, long sentAt)
    {
        try
        {
            var send = new AkkaClient.Send(AkkaKvClusterClientOptions.GatewayPath, new KvLinkRequest(), localAffinity: true);
            OnAnswered(await client.Ask<object>(send, AnswerLife).ConfigureAwait(ConfigureAwaitOptions.ForceYielding));
        }
        catch (AskTimeoutException)
        {
            OnUnanswered(sentAt);
        }
    }

    // The link to the contact before stays until its calls have ended, because that contact may only have been slow.
    private void OnAnswered(object reply)
    {
        lock (_gate)
        {
            if (_isDisposed)
                return;
            IActorRef? link = reply.Equals(_answer?.Reply) ? _answer!.Link : reply is KvLinkResponse gateway ? Open(gateway) : null;
            if (!ReferenceEquals(link, _answer?.Link))
                _answer?.Link?.Tell(new RetireLink());
            (_answer, _silentSince) = (new Answer(reply, link, _time.GetTimestamp()), null);
            _nextAnswer.SetResult();
            _nextAnswer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    private void OnUnanswered(long sentAt)
    {
        lock (_gate)
        {
            _silentSince ??= sentAt;
            if (_isDisposed || _time.GetElapsedTime(_silentSince.Value) < SilenceMax)
                return;
            _silentSince = null;
            _system.Stop(_client);
            _client = Start();
        }
    }

    private IActorRef Open(KvLinkResponse response)
    {
        IActorRef gateway = ((ExtendedActorSystem)_system).Provider.ResolveActorRef(response.Gateway);
        return _system.ActorOf(Props.Create(() => new ClientEnd(gateway, response.FrameBytesMax)));
    }

    private IActorRef Start() => _system.ActorOf(AkkaClient.Props(_options.ToSettings()));

    /// <summary>What the gateway of the contact has said last.</summary>
    /// <param name="Reply">Its address, or its refusal.</param>
    /// <param name="Link">The <see cref="ClientEnd"/> for it; null after a refusal.</param>
    /// <param name="At">A timestamp of the clock.</param>
    internal sealed record Answer(object Reply, IActorRef? Link, long At);
}

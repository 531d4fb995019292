using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>
/// This node's newest configuration. It only moves forward, and takes effect once it is on disk.
/// </summary>
/// <param name="first">The configuration at the start.</param>
/// <param name="isDurable">False when the first one must still be written, as on a joining node, which received it from others.</param>
internal sealed class ConfigurationStore(ClusterConfiguration first, bool isDurable)
{
    /// <summary>The name of the durable fact that holds it.</summary>
    public const string FactName = "topology";

    private ClusterConfiguration? _writing = isDurable ? null : first;
    private ClusterConfiguration? _newer;
    private ulong _ticket;
    private bool _isUnderWay;

    public ClusterConfiguration Current { get; private set; } = first;

    public bool IsDurable { get; private set; } = isDurable;

    /// <summary>Whether a newer one is being written.</summary>
    public bool IsWriting => _writing is not null;

    /// <summary>Why the last write failed; none when it did not.</summary>
    public Reason LastFailure { get; private set; } = Reason.None;

    /// <summary>The newest configuration that was offered, durable or not.</summary>
    public ClusterConfiguration Newest => _newer ?? _writing ?? Current;

    public long NewestEpoch => Newest.Epoch;

    /// <summary>Writes a decided configuration if it is newer than all that were offered before; others are ignored.</summary>
    public void Offer(IActorContext context, ClusterConfiguration decided)
    {
        if (decided.Epoch <= NewestEpoch)
            return;
        if (_isUnderWay)
            _newer = decided;
        else
            _writing = decided;
        Write(context);
    }

    /// <summary>Starts the pending write unless it is in flight: at the start, and again after a failure.</summary>
    public void Write(IActorContext context)
    {
        if (_writing is null || _isUnderWay)
            return;
        _isUnderWay = true;
        _ticket++;
        context.SendToStore(new FactWriteRequest(FactName, ConfigurationCodec.Encode(_writing), _ticket, context.Self));
    }

    /// <returns>True when <see cref="Current"/> has changed or has become durable.</returns>
    public bool Written(IActorContext context, FactWriteResponse done)
    {
        if (done.Ticket != _ticket || !_isUnderWay || _writing is null)
            return false;
        _isUnderWay = false;
        if (!done.IsDone)
        {
            LastFailure = DecisionReasons.NotWritten(context.Self.Node.Name, _writing.Epoch);
            _writing = _newer ?? _writing;
            _newer = null;
            return false;
        }

        LastFailure = Reason.None;
        Current = _writing;
        IsDurable = true;
        context.Send(new Address(context.Self.Node, ActorRole.Agreement, 0), new DecisionRulesChanged(new ConfigurationDecisions(Current)));
        _writing = _newer;
        _newer = null;
        Write(context);
        return true;
    }
}

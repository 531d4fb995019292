using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Ordering;

/// <summary>Asks a partition of this node to find its primary. Answered by <see cref="RouteResponse"/>, unless the time ends.</summary>
internal sealed record RouteRequest(TimeSpan Until, Address ReplyTo) : Message;

/// <param name="Primary">Null when no owner has a majority.</param>
internal sealed record RouteResponse(int Partition, PrimaryResponse? Primary) : Message;

/// <summary>Sent to each actor that has asked for the partition's route.</summary>
internal sealed record RouteEnded(int Partition, TermEnded Term) : Message;

/// <summary>Finds the primary of a partition for the event loops of this node.</summary>
internal sealed class RouteLocator(PartitionView view)
{
    private readonly PrimarySearch _search = new(view);
    private readonly List<Address> _loops = [];
    private TimeSpan _until;

    public bool IsBusy => _search.IsRunning;

    public void OnRequest(IActorContext context, RouteRequest request)
    {
        if (!_loops.Contains(request.ReplyTo))
            _loops.Add(request.ReplyTo);
        _until = request.Until > _until ? request.Until : _until;
        if (!_search.IsRunning)
            _search.Start(context);
        ReportFailure(context);
    }

    public void OnPrimary(IActorContext context, PrimaryResponse response)
    {
        if (_search.OnResponse(context, response))
            Tell(context, new RouteResponse((int)context.Self.Number, response));
        ReportFailure(context);
    }

    public void OnTermEnded(IActorContext context, TermEnded ended) => Tell(context, new RouteEnded((int)context.Self.Number, ended));

    public void OnView(IActorContext context)
    {
        if (_search.IsRunning)
            _search.Start(context);
        ReportFailure(context);
    }

    public void OnTick(IActorContext context)
    {
        if (context.Now > _until)
            _search.Stop();
        _search.OnTick(context);
        ReportFailure(context);
    }

    private void ReportFailure(IActorContext context)
    {
        if (!_search.HasFailed)
            return;
        _search.Stop();
        Tell(context, new RouteResponse((int)context.Self.Number, Primary: null));
    }

    private void Tell(IActorContext context, Message message) => _loops.ForEach(loop => context.Send(loop, message));
}

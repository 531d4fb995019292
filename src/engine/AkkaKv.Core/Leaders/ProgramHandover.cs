using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

/// <summary>A pipeline, from its leader to the origin of that event loop, which sends <see cref="ProgramEnded"/>.</summary>
internal sealed record PipelineHandedOver(ProgramRequest Program, ProgramTask Task) : Message;

/// <summary>Hands the programs that this node's leaders have taken to its host, and pipelines to its first origin.</summary>
internal sealed class ProgramHandover(int runningMax)
{
    private readonly OrderedDictionary<ulong, (Leadership Leader, OpenRequest Open)> _running = [];
    private readonly List<ProgramRequest> _arrived = [];

    // Set while the host waits for programs.
    private Address? _waitingHost;
    private bool _hasHost;

    public int Count => _running.Count;

    /// <returns>False when the origin must run the program itself.</returns>
    public bool TryBegin(IActorContext context, Leadership leader, OpenRequest open, ProgramTask task)
    {
        ulong ticket = context.Random.NextUInt64() | 1;
        if ((!_hasHost && task.Steps is []) || _running.Count >= runningMax || !_running.TryAdd(ticket, (leader, open)))
            return false;
        var program = new ProgramRequest(task.Key, task.Body, ticket) { BeganTicks = task.BeganTicks, IsRepeated = task.IsRepeated };
        if (task.Steps is [])
            _arrived.Add(program);
        else
            context.Send(new Address(context.Self.Node, ActorRole.Origin, 0), new PipelineHandedOver(program, task));
        return true;
    }

    /// <summary>The request of a program that may still commit; null for any other ticket.</summary>
    public OpenRequest? Find(Leadership leader, ulong ticket) =>
        _running.TryGetValue(ticket, out (Leadership Leader, OpenRequest Open) running) && running.Leader == leader ? running.Open : null;

    public void OnHost(NextProgramsRequest next) => (_waitingHost, _hasHost) = (next.ReplyTo, true);

    public void OnEnded(IActorContext context, ProgramEnded ended)
    {
        if (_running.Remove(ended.Ticket, out (Leadership Leader, OpenRequest Open) running))
            running.Leader.OnProgramEnded(context, running.Open, ended);
    }

    /// <summary>Takes the programs of a term that has ended. Their commits are refused from now on.</summary>
    public List<OpenRequest> End(Leadership leader)
    {
        List<KeyValuePair<ulong, (Leadership Leader, OpenRequest Open)>> ended = [.. _running.Where(one => one.Value.Leader == leader)];
        ended.ForEach(one => _running.Remove(one.Key));
        return ended.ConvertAll(static one => one.Value.Open);
    }

    /// <summary>The host gets the programs of a pass together.</summary>
    public void Flush(IActorContext context)
    {
        if (_arrived.Count == 0 || _waitingHost is not { } host)
            return;
        context.Send(host, new NextProgramsResponse([.. _arrived]));
        _arrived.Clear();
        _waitingHost = null;
    }
}

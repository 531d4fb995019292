using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Sends operations to gateways and records their outcomes as a client sees them.</summary>
internal sealed class ClientPool
{
    private const long PatienceTicks = 2 * TimeSpan.TicksPerSecond;

    private readonly SimWorld _world;
    private readonly History _history;
    private readonly Dictionary<int, (Operation Operation, NodeLifecycle Life, Action<Operation> Completed)> _pending = [];
    private readonly List<(Operation Operation, NodeLifecycle Life, Message Request)> _unsent = [];

    public ClientPool(SimWorld world, History history)
    {
        _world = world;
        _history = history;
        world.Reply = OnReply;
        world.NodeDied = OnNodeDied;
    }

    /// <summary>Sends an operation; the continuation runs when it has ended.</summary>
    public void Invoke(Operation operation, int filler, Action<Operation> completed)
    {
        Add(operation, filler, completed);
        Send();
    }

    /// <summary>Adds an operation to the batch that <see cref="Send"/> sends. A batch has one node and different keys.</summary>
    public void Add(Operation operation, int filler, Action<Operation> completed)
    {
        _history.Add(operation);
        if (_world.Nodes[operation.Node].Life is not { } life)
        {
            // Connection refused.
            Complete(operation, OperationOutcome.NotAttempted, completed);
            return;
        }

        _pending.Add(operation.Number, (operation, life, completed));
        var replyTo = new Address(life.Node.Id, ActorRole.Caller, (ulong)operation.Number);
        _unsent.Add((operation, life, RequestOf(operation, filler, replyTo)));
    }

    public void Send()
    {
        var byGateway = _unsent.GroupBy(static one => one.Life.GatewayOf(one.Operation.Key.Store)).ToList();
        _unsent.Clear();
        foreach (var batch in byGateway)
        {
            (Operation first, NodeLifecycle life, _) = batch.First();
            Message[] requests = [.. batch.Select(static one => one.Request)];
            foreach ((Operation operation, _, _) in batch.Skip(1))
                _world.Batched.Add((first.Number, operation.Key.Store), operation.Number);
            life.Post(batch.Key, requests is [var only] ? only : new GatewayBatchRequest(requests), first.Number);
            foreach ((Operation operation, _, _) in batch)
                _world.After(operation.Timeout.Ticks + PatienceTicks, () => LosePatience(operation));
        }
    }

    private static Message RequestOf(Operation operation, int filler, Address replyTo)
    {
        var options = new RequestOptions(
            operation.N, operation.R, operation.W, operation.Strict ? QuorumMode.Strict : QuorumMode.Sloppy, operation.Timeout);
        options = operation.HasDefaultQuorum ? options with { N = null, R = null, W = null } : options;
        options = operation.NamedW is { } w ? options with { N = null, R = Quorums.Local, W = w } : options;
        return operation.Kind switch
        {
            OperationKind.Get => new GatewayGetRequest(operation.Key.Entry, options, replyTo),
            OperationKind.Put => new GatewayPutRequest(
                operation.Key.Entry,
                PutOf(operation, filler),
                options,
                replyTo),
            _ => new GatewayDeleteRequest(operation.Key.Entry, operation.Source?.Context, options, replyTo),
        };
    }

    private static PutRequest PutOf(Operation operation, int filler) => new(
        PayloadCodec.Make(operation.Number, filler),
        Context: operation.Source?.Context,
        ExpiresAt: operation.ExpiresAtMillis == 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(operation.ExpiresAtMillis),
        LastWriteWins: operation.LastWriteWins);

    private void OnReply(int number, Message message)
    {
        if (number < 0)
            _world.Calls.Answer(number, message);
        if (!_pending.Remove(number, out var pending))
            return; // The client had timed out, or the response arrived twice.
        Operation operation = pending.Operation;
        operation.AnsweredAtMillis = pending.Life.Node.ClusterNow.ToUnixTimeMilliseconds();
        if (message is GetResponse get)
            TakeRead(operation, get.Result);
        else
            TakeWrite(operation, ((PutResponse)message).Result);
        OperationOutcome outcome = operation.Error is not { } error
            ? OperationOutcome.Ok
            : error.Outcome == KvOutcome.Indeterminate && operation.IsWrite
                ? OperationOutcome.Indeterminate
                : OperationOutcome.NotAttempted;
        Complete(operation, outcome, pending.Completed);
    }

    private void TakeRead(Operation operation, KvResult<EntrySnapshot> result)
    {
        operation.Error = result.Error;
        operation.Context = result.ValueOrDefault?.Context;
        foreach (Sibling sibling in result.ValueOrDefault?.Siblings ?? [])
        {
            Dot dot = ParseTag(sibling.Tag);
            int writer = PayloadCodec.OperationOf(sibling.Value);
            operation.Shown.Add(writer);
            operation.ShownExpiries.Add(sibling.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0);
            _world.Observers.Notify(observer => observer.ValueShown(dot, writer));
        }
    }

    private void TakeWrite(Operation operation, KvResult<WriteReceipt> result)
    {
        operation.Error = result.Error;
        operation.Context = result.ValueOrDefault?.Context;
        if (result.ValueOrDefault?.Tag is { } tag)
            _world.Observers.Notify(observer => observer.ValueShown(ParseTag(tag), operation.Number));
    }

    private void OnNodeDied(SimNode node)
    {
        // Sorted, because a dictionary has no deterministic order.
        foreach (var lost in _pending.Values.Where(one => one.Life.Node == node).OrderBy(static one => one.Operation.Number).ToList())
            GiveUp(lost.Operation);
    }

    private void LosePatience(Operation operation)
    {
        if (!_pending.TryGetValue(operation.Number, out var pending))
            return;
        if (pending.Life.Node.PausedUntil <= operation.InvokedAt)
            _world.Fail("every request is answered by its deadline", $"{operation} got no response");
        GiveUp(operation);
    }

    private void GiveUp(Operation operation)
    {
        if (_pending.Remove(operation.Number, out var pending))
            Complete(operation, operation.IsWrite ? OperationOutcome.Indeterminate : OperationOutcome.NotAttempted, pending.Completed);
    }

    private void Complete(Operation operation, OperationOutcome outcome, Action<Operation> completed)
    {
        operation.Outcome = outcome;
        operation.CompletedAt = _world.Now;
        _world.Trace.Mark(_world.Now, operation.Node, 2, ((ulong)operation.Number << 8) | (ulong)outcome);
        completed(operation);
    }

    public static Dot ParseTag(string tag) => new(
        ulong.Parse(tag.AsSpan(0, 16), System.Globalization.NumberStyles.AllowHexSpecifier), ulong.Parse(tag.AsSpan(17)));
}

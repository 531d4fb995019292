using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>A command as its client knows it.</summary>
/// <param name="Number">The value that it writes; no other command of its key has it.</param>
/// <param name="Deadline">The end of its timeout, had its node taken it at the last moment.</param>
internal sealed record OrderedCommand(string Name, int Number, long Invoked, long Deadline = long.MaxValue)
{
    public long Returned { get; init; } = long.MaxValue;

    /// <summary>The text of the reply, and empty for a null reply; null unless the outcome is known.</summary>
    public string? Reply { get; init; }

    /// <summary>It certainly had no effect.</summary>
    public bool IsRefused { get; init; }

    public bool IsUnknown => Reply is null && !IsRefused;

    public override string ToString() => $"{Name} {Number} from {Invoked / 1e4:0.000} to {Returned / 1e4:0.000} ms with '{Reply}'";
}

/// <summary>Sends the commands of one key to any node, and records them for as long as the key's promises hold.</summary>
internal sealed class OrderedCalls : IWorldObserver
{
    public const string Bucket = "ordered";

    private const long PatienceTicks = 2 * TimeSpan.TicksPerSecond;

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly VoterCopies _copies;
    private readonly EntryKey _key;
    private readonly bool _merges;
    private readonly HashSet<Message> _unorderedMisses = new(ReferenceEqualityComparer.Instance);

    /// <param name="merges">The key's promises also cover writes without an order.</param>
    public OrderedCalls(SimWorld world, string name, bool merges, string bucket = Bucket)
    {
        (_world, _random, _key, _merges) = (world, world.Streams.Of($"ordered-{name}"), EntryKey.FromText(bucket, name), merges);
        Key = StoreKey.Of(bucket, _key.Name.Span);
        _copies = VoterCopies.OfOrdered(world, Key);
        world.Observers.Add(this);
    }

    public StoreKey Key { get; }

    public List<OrderedCommand> History { get; } = [];

    /// <summary>Why later replies are not checked; null while they are.</summary>
    public string? Excuse { get; private set; }

    public bool IsIntact => Excuse is null;

    /// <summary>The node for all requests, with the longest timeout; null for any.</summary>
    public SimNode? Through { get; set; }

    /// <summary>Its requests have a W of 1, and often a smaller N than the cluster's.</summary>
    public bool WeakensQuorums { get; set; }

    /// <summary>No rule lets its writes run without a majority, so a write without an order is no excuse.</summary>
    public bool IsAlwaysOrdered { get; init; }

    public KvError? LastError { get; private set; }

    private bool MayBeUnordered => !IsAlwaysOrdered && !_world.Shape.Refuses;

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (!_merges && message is ReplicaPutRequest put && put.Key.Equals(Key) && MayBeUnordered)
            Excuse ??= Excuses.Unordered;

        // Without a majority, a delete that finds nothing writes nothing. It is no part of the order.
        if (!_merges && from.Role == ActorRole.Request && MayBeUnordered
            && message is GatewayOperationResponse { Result.ValueOrDefault: { Change: null } }
                or PutResponse { Result.ValueOrDefault: { Quorum: null } })
            _unorderedMisses.Add(message);
    }

    /// <param name="command">Its name and its arguments after the key. # is its number.</param>
    public void Run(string command, Action done)
    {
        string[] words = command.Replace("#", $"{History.Count + 1}").Split(' ');
        byte[][] parts = [.. words.Skip(1).Prepend(_key.NameText).Prepend(words[0]).Select(Encoding.ASCII.GetBytes)];
        var operation = new CommandOperation(parts, IsResp3: false);
        Record(words[0], (options, to) => new GatewayOperationRequest(_key, operation, options, to), done);
    }

    /// <summary>A put with the number of its command.</summary>
    public void Put(string name, Func<int, PutRequest> putOf, WriteOrder order, Action done)
    {
        PutRequest put = putOf(History.Count + 1);
        Record(name, (options, to) => new GatewayPutRequest(_key, put, options with { Order = order }, to), done);
    }

    public void Delete(Action done) => Record("del", (options, to) => new GatewayDeleteRequest(_key, Context: null, options, to), done);

    public void Read(Action<EntrySnapshot?> done) =>
        Ask((options, to) => new GatewayGetRequest(_key, options, to), (reply, _) => done((reply as GetResponse)?.Result.ValueOrDefault));

    // The items of an array are joined by spaces.
    private static string TextOf(ReadOnlyMemory<byte> reply) => string.Join(' ', Encoding.ASCII.GetString(reply.Span)
        .Split("\r\n", StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] is not ('$' or '*'))).TrimStart(':', '+');

    // The results of an update with one pop are [[element]], or [[]].
    private static string PoppedBy(string name, Message? reply) => name == "lpop" && reply is PutResponse popped
        ? Encoding.ASCII.GetString(popped.Result.Value.Results.Span).Trim('[', ']', '"')
        : "";

    private void Record(string name, Func<RequestOptions, Address, Message> request, Action done)
    {
        var command = new OrderedCommand(name, History.Count + 1, _world.Now);
        History.Add(command);
        Ask(request, (reply, wasUp) =>
        {
            Excuse ??= _copies.AreIntact ? null : Excuses.LostMajority;
            KvResult<OperationResult> result = (reply as GatewayOperationResponse)?.Result ?? default;
            LastError = result.Error ?? (reply as PutResponse)?.Result.Error;
            bool isMiss = reply is not null && _unorderedMisses.Remove(reply) && name == "del";
            bool isKnown = reply is not null && LastError is null && IsIntact && !isMiss;
            History[command.Number - 1] = command with
            {
                Returned = _world.Now,
                Deadline = reply is null ? long.MaxValue : _world.Now + PatienceTicks,
                Reply = isKnown ? TextOf(result.ValueOrDefault?.Reply ?? default) + PoppedBy(name, reply) : null,
                IsRefused = !wasUp || isMiss || LastError is { Outcome: KvOutcome.NotAttempted },
            };
            done();
        });
    }

    private void Ask(Func<RequestOptions, Address, Message> request, Action<Message?, bool> answered)
    {
        SimNode node = Through ?? _random.Of<SimNode>([.. _random.Chance(0.2) && _world.Deployed.Any() ? _world.Deployed : _world.Members]);
        int? majority = _world.Shape.Majority;
        var timeout = TimeSpan.FromMilliseconds(Through is null ? _random.Of(50, 300, 1500) : 1500);
        var options = new RequestOptions(N: null, majority, majority, _merges ? QuorumMode.Sloppy : QuorumMode.Strict, timeout);
        if (_world.Shape.Datacenters is not null && Through is null && _random.Chance(0.3))
            options = options with { W = Quorums.Each };
        if (WeakensQuorums)
            options = new(_random.Chance(0.5) ? null : Math.Max(1, _world.Ring.ReplicaCount - 1), R: 1, W: 1, Timeout: timeout);
        bool isUp = node.IsUp;
        _world.Calls.Ask(node, Key, to => request(options, to), PatienceTicks, reply => answered(reply, isUp));
    }
}

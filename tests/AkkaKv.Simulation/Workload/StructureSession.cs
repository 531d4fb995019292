using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>One update as its client knows it. It adds its number to a counter, a set and a list, and may remove a member.</summary>
/// <param name="After">The update whose context it has; null for none.</param>
/// <param name="Removes">The update whose member it removes; null for none.</param>
internal sealed record StructureUpdate(int Number, EntryKey Key, int W, long InvokedAt, StructureUpdate? After, StructureUpdate? Removes)
{
    /// <summary>The attempts that had an effect, or may have had one.</summary>
    public int Attempts { get; set; }

    public bool IsAcknowledged { get; set; }

    public override string ToString() =>
        $"update {Number} of {Key.NameText} (W {W}, {Attempts} attempts, at {InvokedAt / 10_000.0:0.000} ms)";
}

/// <summary>A client that updates one structured value at any node, and repeats a failed update with its id.</summary>
/// <param name="all">The updates of all sessions; this one adds its own.</param>
internal sealed class StructureSession(SimWorld world, List<StructureUpdate> all, int number, long durationTicks)
{
    /// <summary>The bucket of all structured values.</summary>
    public const string Bucket = "structures";

    private const int UpdatesMax = 25;
    private const int TriesMax = 4;
    private const long PatienceTicks = 3 * TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("structure-session", number);
    private readonly EntryKey _key = Keys[number / 3];
    private (StructureUpdate? Update, CausalContext? Context) _last;
    private int _started;

    /// <summary>Three sessions share each.</summary>
    public static EntryKey[] Keys { get; } = [EntryKey.FromText(Bucket, "cart-1"), EntryKey.FromText(Bucket, "cart-2")];

    /// <summary>An update after a read inserts anywhere in the list that was read, instead of at the end.</summary>
    public bool Splices { get; init; }

    public bool IsOver { get; private set; }

    public static void Ask(SimWorld world, SimNode node, EntryKey key, Func<Address, Message> request, Action<Message?> answered) =>
        world.Calls.Ask(node, StoreKey.Of(key.Bucket, key.Name.Span), request, PatienceTicks, answered);

    public void Start()
    {
        IsOver = _started++ == UpdatesMax;
        if (!IsOver)
            world.After(1 + (long)(2 * _random.NextDouble() * durationTicks / UpdatesMax), _random.Chance(0.3) ? ReadAndRemove : Add);
    }

    private void Add()
    {
        (StructureUpdate? after, CausalContext? context) = _random.Chance(0.7) ? _last : default;
        Begin(context, after, removes: null);
    }

    private void ReadAndRemove() => Ask(world, DrawNode(), _key, replyTo => new GatewayGetRequest(_key, DrawOptions(), replyTo), reply =>
    {
        if ((reply as GetResponse)?.Result.ValueOrDefault is { Siblings: [var value] } read
            && JsonNode.Parse(value.Value.Span) is { } cart && cart["set"]?["$set"] is JsonArray { Count: > 0 } members)
        {
            StructureUpdate removes = all[int.Parse((string)members[_random.Next(members.Count)]!) - 1];
            Begin(read.Context, after: null, removes, Splices ? (cart["list"] as JsonArray)?.Count : null);
        }
        else
        {
            Start();
        }
    });

    private void Begin(CausalContext? context, StructureUpdate? after, StructureUpdate? removes, int? lengthRead = null)
    {
        RequestOptions options = DrawOptions();
        var known = new StructureUpdate(all.Count + 1, _key, options.W!.Value, world.Now, after, removes);
        all.Add(known);
        Update update = new Update { Id = $"{known.Number}", Context = context }
            .Increment("/counter", known.Number).Include("/set", $"{known.Number}");
        if (lengthRead is { } length)
            update.Splice("/list", length, _random.Between(0, length), removed: 0, known.Number);
        else
            update.Push("/list", known.Number);
        Send(known, (removes is null ? update : update.Exclude("/set", $"{removes.Number}")).ToPut(), options, tries: 1);
    }

    private void Send(StructureUpdate known, PutRequest put, RequestOptions options, int tries) =>
        Ask(world, DrawNode(), _key, replyTo => new GatewayPutRequest(_key, put, options, replyTo), reply =>
        {
            KvResult<WriteReceipt> result = (reply as PutResponse)?.Result ?? default;
            known.Attempts += result.Error is { Outcome: KvOutcome.NotAttempted } ? 0 : 1;
            known.IsAcknowledged = result.IsSuccess;
            _last = result.ValueOrDefault is { } receipt ? (known, receipt.Context) : default;
            if (result.IsSuccess || tries == TriesMax)
                Start();
            else
                world.After(_random.Micros(1_000, 200_000), () => Send(known, put, options, tries + 1));
        });

    private RequestOptions DrawOptions()
    {
        int n = Math.Min(world.Ring.ReplicaCount, world.Ring.MembersInOrder.Count);
        TimeSpan timeout = TimeSpan.FromMilliseconds(_random.Of(50, 200, 500));
        return new RequestOptions(world.Shape.Resizes ? null : n, _random.Between(1, n), _random.Between(1, n), Timeout: timeout);
    }

    private SimNode DrawNode() => _random.Of<SimNode>([.. world.Deployed]);
}

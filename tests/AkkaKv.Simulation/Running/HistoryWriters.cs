using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.World;
using static AkkaKv.Simulation.Workload.HistoryKeys;

namespace AkkaKv.Simulation.Running;

/// <summary>Changes the keys of the two buckets with a history, in every way that a key can change.</summary>
internal sealed class HistoryWriters(SimWorld world, OpenSteps steps)
{
    private readonly RandomSource _random = world.Streams.Of("history-writers");
    private int _numbers;

    public void WriteAny()
    {
        (SimNode node, string number) = (_random.Of<SimNode>([.. world.Members]), $"{++_numbers};");
        string value = number.PadRight(_random.Of(0, 0, 0, 200, 1500), '.');
        DateTimeOffset? expiry = _random.Chance(0.25) ? node.ClusterNow.AddMilliseconds(_random.Between(50, 3000)) : null;
        switch (_random.Next(10))
        {
            case < 3: WritePlain(node, EntryKey.FromText(Ordinary, _random.Of(Plain)), value, expiry); break;
            case 3: Run(node, $"append {_random.Of(Appended)} {number}"); break;
            case 4: Run(node, _random.Of($"set a/set {value}", $"set a/set {value} px 900", "del a/set")); break;
            case 5:
                string field = $"f{_random.Next(3)}";
                Run(node, _random.Of(
                    $"hset b/hash {field} {value}", $"hset b/hash {field} {number}", $"hpexpire b/hash 700 fields 1 {field}",
                    "pexpire b/hash 1500", "del b/hash"));
                break;
            case 6: Transact(node, [.. Appended.Select(key => StepOf($"append {key} {number}"))]); break;
            default: WriteStrong(node, EntryKey.FromText(Strong, _random.Of(Registered)), value, expiry); break;
        }
    }

    private static TransactionStep StepOf(string command) => new(
        EntryKey.FromText(Ordinary, command.Split(' ')[1]),
        new CommandOperation([.. command.Split(' ').Select(Encoding.ASCII.GetBytes)], IsResp3: false));

    private void WritePlain(SimNode node, EntryKey key, string value, DateTimeOffset? expiry)
    {
        var options = new RequestOptions(W: _random.Chance(0.3) ? 1 : null);
        var put = new PutRequest(Encoding.ASCII.GetBytes(value), ExpiresAt: expiry) { LastWriteWins = _random.Chance(0.7) };
        if (_random.Chance(0.6))
            Ask(node, key, to => new GatewayPutRequest(key, put, options, to), static _ => { });
        else
            Ask(node, key, to => new GatewayGetRequest(key, RequestOptions.Default, to), Delete);

        void Delete(Message? read)
        {
            if ((read as GetResponse)?.Result.ValueOrDefault?.Context is { } seen)
                Ask(node, key, to => new GatewayDeleteRequest(key, seen, options, to), static _ => { });
        }
    }

    private void WriteStrong(SimNode node, EntryKey key, string value, DateTimeOffset? expiry)
    {
        StrongStep step = _random.Next(6) switch
        {
            < 2 => new(StepKind.Delete, key.Name),
            2 => new(StepKind.Put, key.Name) { Value = new Update().Include("", value).ToPut().Value, ContentType = ContentTypes.Update },
            _ => new(StepKind.Put, key.Name) { Value = Encoding.ASCII.GetBytes(value), ExpiresAt = expiry },
        };
        Ask(node, key, to => new GatewayStrongRequest(new StrongRequest(Strong, [step]), to), static _ => { });
    }

    private void Run(SimNode node, string command)
    {
        TransactionStep step = StepOf(command);
        Ask(node, step.Key, to => new GatewayOperationRequest(step.Key, step.Command!, RequestOptions.Default, to), static _ => { });
    }

    private void Transact(SimNode node, TransactionStep[] all)
    {
        var attempt = new TransactionAttempt(_random.NextUInt64(), node.ClusterNow.UtcTicks, RequestOptions.Default);
        Address coordinator = node.Origin();
        Step(TransactionAction.Run, all, reply =>
        {
            if (reply is TransactionResponse { Error: null })
                Step(TransactionAction.Commit, [], static _ => { });
            else if (reply is null)
                node.Life?.Post(coordinator, new TransactionAborted(attempt.Number), 0);
        });

        void Step(TransactionAction action, TransactionStep[] some, Action<Message?> answered) => world.Calls.Ask(
            node, coordinator, to => new TransactionRequest(attempt, action, some, some is not [], to),
            4 * Second, steps.Awaiting(answered));
    }

    private void Ask(SimNode node, EntryKey key, Func<Address, Message> request, Action<Message?> answered) =>
        world.Calls.Ask(node, StoreKey.Holding(key.Bucket, key.Name.Span), request, 4 * Second, steps.Awaiting(answered));
}

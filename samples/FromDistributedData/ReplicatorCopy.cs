using System.Text.Json.Nodes;
using Akka.Actor;
using Akka.DistributedData;
using AkkaKv.Api.Structures;
using Update = AkkaKv.Api.Structures.Update;

namespace FromDistributedData;

/// <summary>Copies the keys of a replicator to structured values. It replaces them, so a failed copy may be repeated.</summary>
/// <remarks>A replicator lists only the keys that it has received. Stop the writers, and let the gossip finish first.</remarks>
public sealed class ReplicatorCopy(IActorRef replicator, Bucket target)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public async Task RunAsync()
    {
        foreach (string id in (await replicator.Ask<GetKeysIdsResult>(Dsl.GetKeyIds, Timeout)).Keys)
        {
            object response = await replicator.Ask(Dsl.Get(new AnyKey(id), new ReadAll(Timeout)), 2 * Timeout);
            if (response is not GetSuccess read)
                throw new InvalidOperationException($"Reading {id} failed with {response}. Copy again when all members are reachable.");
            _ = (await target.Document(id).UpdateAsync(new Update().Set("", ValueOf(id, read.Data)))).Value;
        }
    }

    private static JsonNode ValueOf(string id, IReplicatedData data) => data switch
    {
        GCounter counter => CounterOf(checked((long)counter.Value)),
        PNCounter counter => CounterOf((long)counter.Value),
        GSet<string> set => SetOf(set.Elements),
        ORSet<string> set => SetOf(set.Elements),
        Flag flag => new JsonObject { ["$flag"] = flag.Enabled },
        LWWRegister<string> register => JsonValue.Create(register.Value),
        LWWDictionary<string, string> map => MapOf(map.Entries, text => JsonValue.Create(text)),
        PNCounterDictionary<string> map => MapOf(map.Entries, count => CounterOf((long)count)),
        ORMultiValueDictionary<string, string> map => MapOf(map.Entries, SetOf),
        _ => throw new NotSupportedException($"{id} has the type {data.GetType()}. Add that type to {nameof(ValueOf)}, and copy again."),
    };

    private static JsonObject CounterOf(long value) => new() { ["$counter"] = value };

    private static JsonObject SetOf(IEnumerable<string> members) =>
        new() { ["$set"] = new JsonArray([.. members.Select(member => JsonValue.Create(member))]) };

    private static JsonObject MapOf<T>(IEnumerable<KeyValuePair<string, T>> entries, Func<T, JsonNode?> convert) =>
        new(entries.Select(entry => KeyValuePair.Create(FieldOf(entry.Key), convert(entry.Value))));

    // A field with a name of the notation needs another dollar sign.
    private static string FieldOf(string name) =>
        name.StartsWith('$') && name.TrimStart('$') is "counter" or "set" or "flag" or "conflict" or "expires" or "value"
            ? "$" + name
            : name;

    // The replicator finds a value by the id alone.
    private sealed class AnyKey(string id) : Key<IReplicatedData>(id);
}

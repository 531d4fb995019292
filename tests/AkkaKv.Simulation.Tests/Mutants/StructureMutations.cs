using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Changes every update before its replica runs it.</summary>
internal sealed class ChangesUpdates(Func<ReplicaPutRequest, JsonObject, ReplicaPutRequest> change) : Mutation
{
    public static ChangesUpdates IgnoresIds() => new((put, body) =>
    {
        body.Remove("id");
        return put;
    });

    public static ChangesUpdates IgnoresContexts() => new((put, _) => put with { Context = VersionVector.Empty, LastWriteWins = true });

    /// <summary>Writes a set or a counter as a whole, with only what this update adds.</summary>
    public static ChangesUpdates Overwrites(string path, string type) => new((put, body) =>
    {
        JsonArray operations = body["operations"]!.AsArray();
        int index = operations.Index().First(one => (string?)one.Item!["path"] == path).Index;
        JsonNode added = (operations[index]!["by"] ?? operations[index]!["values"])!.DeepClone();
        operations[index] = new JsonObject { ["op"] = "set", ["path"] = path, ["value"] = new JsonObject { [type] = added } };
        return put;
    });

    public override Message? In(IActorContext context, Message message)
    {
        if (message is not ReplicaPutRequest { Content.ContentType: ContentTypes.Update } put)
            return message;
        JsonObject body = JsonNode.Parse(put.Content.Payload.Span)!.AsObject();
        return change(put, body) with { Content = put.Content with { Payload = Encoding.UTF8.GetBytes(body.ToJsonString()) } };
    }
}

/// <summary>Acknowledges the structured values of other replicas without merging them.</summary>
internal sealed class MergesNoStructures : Mutation
{
    public override Message? In(IActorContext context, Message message)
    {
        if (message is not ReplicaMergeRequest { Object.Span: [SiblingSetCodec.FormatWithPaths, ..] } merge)
            return message;
        context.Send(merge.ReplyTo, new ReplicaMergeResponse(merge.Ticket, ReplicaOutcome.Done));
        return null;
    }
}

/// <summary>The time leaps by an hour before each update, and the replica takes that for time that has passed.</summary>
internal sealed class AgesIdsByLeaps : Mutation
{
    private int _updates;

    public override Message? In(IActorContext context, Message message)
    {
        _updates += message is ReplicaPutRequest { Content.ContentType: ContentTypes.Update } ? 1 : 0;
        return message;
    }

    public override DateTimeOffset WallNow(IActorContext context) => context.ClusterNow.AddHours(_updates);

    public override ClusterClock Clock(IActorContext context) => ClusterClock.Own;
}

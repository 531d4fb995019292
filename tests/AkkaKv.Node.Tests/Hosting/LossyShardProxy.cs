using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaKv.Node.Sharding;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>A proxy of AkkaKv's region that misses the first hand-off of each shard, as it would behind a broken connection.</summary>
/// <remarks>The messages of Akka's shard coordinator are internal, so this actor knows them by name.</remarks>
internal sealed class LossyShardProxy(TaskCompletionSource registered) : UntypedActor
{
    private readonly HashSet<object> _lost = [];

    // The coordinator must run in the same actor system.
    protected override void PreStart() => Context
        .ActorSelection($"/system/sharding/{PartitionShards.TypeName}Coordinator/singleton/coordinator")
        .Tell(MessageOf("RegisterProxy", Self));

    protected override void OnReceive(object message)
    {
        switch (message.GetType().Name)
        {
            case "RegisterAck": registered.SetResult(); break;
            case "BeginHandOff": OnHandOff(message.GetType().GetField("Shard")!.GetValue(message)!); break;
            case nameof(LossesRequest): Sender.Tell(_lost.Count); break;
            default: Unhandled(message); break;
        }
    }

    private void OnHandOff(object shard)
    {
        if (!_lost.Add(shard))
            Sender.Tell(MessageOf("BeginHandOffAck", shard));
    }

    private static object MessageOf(string name, object argument) => Activator.CreateInstance(
        typeof(ShardRegion).Assembly.GetType($"Akka.Cluster.Sharding.ShardCoordinator+{name}", throwOnError: true)!, argument)!;

    /// <summary>Asks how many messages the proxy has ignored.</summary>
    public sealed record LossesRequest;
}

using System.Threading.Channels;
using Akka.Actor;
using Akka.Event;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Node.Tests.Hosting;

public sealed class NodeLoggerTests
{
    [Fact]
    public async Task Warnings_that_differ_only_in_numbers_are_logged_once()
    {
        var lines = Channel.CreateUnbounded<NodeEvent>();
        using var system = ActorSystem.Create("test", BootstrapSetup.Create().And(new NodeLogSetup(line => lines.Writer.TryWrite(line))));
        IActorRef logger = system.ActorOf(Props.Create<NodeLogger>());

        for (int shard = 0; shard < 256; shard++)
            logger.Tell(new Warning($"connection-{shard}", GetType(), $"akkakv-replica: Shard [{shard}] deallocation didn't complete in time."));
        logger.Tell(new Warning("connection-0", GetType(), "Something else."));

        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        (await lines.Reader.ReadAsync(limit.Token)).Text.ShouldContain("Shard [0]");
        (await lines.Reader.ReadAsync(limit.Token)).Text.ShouldContain("Something else.");
    }
}

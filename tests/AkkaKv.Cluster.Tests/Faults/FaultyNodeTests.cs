using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Node.Tests.Support;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Cluster.Tests.Faults;

/// <summary>Faults of one node that need no operator: clients notice nothing, and the other nodes heal it.</summary>
public sealed class FaultyNodeTests(ITestOutputHelper output)
{
    private static readonly string[] Keys = ["read", "written", "never-read"];

    [Fact]
    public Task Damaged_records_and_garbage_from_a_peer_fail_no_request() =>
        ProcessCluster.RunAsync(output, new ClusterShape { HasLongTimeout = true }, async cluster =>
    {
        NodeProcess faulty = cluster.Nodes[0];
        foreach (string key in Keys)
            (await cluster.Nodes[1].Http.PutAsync(PathOf(key, "?w=3"), ValueOf(key))).Status.ShouldBe(204);
        foreach (string key in Keys)
            Damage(faulty, ValueOf(key));

        (await faulty.Http.GetAsync(PathOf("read"))).Texts.ShouldBe([ValueOf("read")]);
        KvAnswer put = await faulty.Http.PutAsync(PathOf("written", "?w=3"), "later");
        put.Status.ShouldBe(204, put.ToString());

        (await faulty.Http.PostAsync("/cluster/repair")).Status.ShouldBe(202);
        await Wait.UntilAsync("all damaged records are replaced", async () => await CountedAsync(faulty, "damaged_records_healed") == Keys.Length);
        (await CountedAsync(faulty, "damaged_records_found")).ShouldBe(Keys.Length);
        foreach (string key in Keys)
            (await faulty.Http.GetAsync(PathOf(key, "?r=3"))).Texts.ShouldContain(key == "written" ? "later" : ValueOf(key));
        string[] lines = [.. faulty.Text.Split('\n').Where(line => line.Contains(" 1008 ", StringComparison.Ordinal))];
        lines.Length.ShouldBe(Keys.Length, "each damaged record is logged once");
        lines.ShouldAllBe(line => line.Contains(faulty.DataDirectory) && line.Contains("offset") && line.Contains("key hash"));

        await SendGarbageAsync(faulty);
        await Wait.UntilAsync("the garbage is logged", () => faulty.Text.Contains(" 1105 ", StringComparison.Ordinal));
        (await faulty.Http.PutAsync(PathOf("after", "?w=3"), "garbage")).Status.ShouldBe(204);

        await Wait.UntilAsync("the damaged file is replaced", async () => await Settling.FactAsync(faulty, "damagedFiles") == 0);
        await faulty.KillAsync();
        await faulty.RestartAsync();
        (await Settling.FactAsync(faulty, "keys")).ShouldBe(Keys.Length + 1);
    });

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Invalid_messages_of_a_member_are_dropped_and_logged_and_fail_no_request() =>
        ProcessCluster.RunAsync(output, new ClusterShape(), async cluster =>
    {
        (NodeProcess node, NodeProcess faulty) = (cluster.Nodes[0], cluster.Nodes[2]);
        await faulty.KillAsync();
        await Wait.UntilAsync("the invalid message is logged", async () =>
        {
            await SendInvalidMessagesAsync(node, faulty.Name);
            return node.Text.Contains($"Dropped a message of {faulty.Name}", StringComparison.Ordinal);
        });

        (await node.Http.PutAsync(PathOf("after"), "invalid")).Status.ShouldBe(204);
        node.Text.Split("Dropped a message of").Length.ShouldBeLessThanOrEqualTo(1 + 10, "a repeated fault must not fill the log");
    });

    // These nodes hold 12 MiB of large objects for each peer, and the paused one takes nothing.
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public Task Messages_that_a_peer_does_not_take_are_dropped_logged_and_replaced_later() => ProcessCluster.RunAsync(
        output, SmallNodeTests.ShapeOf(openFiles: 1024), async cluster =>
        {
            (NodeProcess writer, NodeProcess slow) = (cluster.Nodes[0], cluster.Nodes[2]);
            string value = new('v', 1 << 20);
            int written = 0;
            await Wait.UntilAsync("dropped messages are logged", async () =>
            {
                // A connection ends after 3 s of silence, which a busy machine may reach before the limit.
                await cluster.WaitWholeAsync();
                slow.Life.Signal(Signals.Stop);
                for (int number = 0; number < 40 && !HasDropped(); number++)
                    (await writer.Http.PutAsync(PathOf($"large-{written++}", "?timeout=20s"), value)).Status.ShouldBe(204);
                slow.Life.Signal(Signals.Continue);
                return HasDropped();
            });

            await Wait.UntilAsync("the peer has every key", async () => await Settling.FactAsync(slow, "keys") == written);

            bool HasDropped() => writer.Text.Contains($"Dropped messages to {slow.Name}", StringComparison.Ordinal);
        });

    private static void Damage(NodeProcess node, string value)
    {
        byte[] wanted = Encoding.UTF8.GetBytes(value);
        foreach (string path in Directory.GetFiles(node.DataDirectory, "*.log", SearchOption.AllDirectories))
        {
            int at = File.ReadAllBytes(path).AsSpan().IndexOf(wanted);
            if (at < 0)
                continue;
            FileDamage.Flip(path, at);
            return;
        }

        throw new InvalidOperationException($"No file of {node.Name} contains '{value}'.");
    }

    // The connection ends with an orderly close or with a reset, depending on what the node had still to read.
    private static async Task SendGarbageAsync(NodeProcess node)
    {
        using var client = new TcpClient("127.0.0.1", node.PeerPort);
        await client.GetStream().WriteAsync(Enumerable.Repeat((byte)0xA5, 64).ToArray());
        try
        {
            while (await client.GetStream().ReadAsync(new byte[64]) > 0)
                continue;
        }
        catch (IOException)
        {
            // Reset.
        }
    }

    // The node refuses the connection until it has noticed the end of the member's process.
    private static async Task SendInvalidMessagesAsync(NodeProcess node, string member)
    {
        var address = new IPEndPoint(IPAddress.Loopback, node.PeerPort);
        Hello guess = RawPeer.HelloFrom(member, node.Name, MessageClass.Data);
        (Socket asking, HelloAnswer known) = await RawPeer.DialAsync(address, guess);
        asking.Dispose();
        Hello fitting = known.Hello with { Node = member, ExpectedPeer = node.Name };
        (Socket socket, HelloAnswer answer) = await RawPeer.DialAsync(address, fitting);
        using (socket)
        {
            if (answer.Refusal is not null)
                return;
            await RawPeer.SendAsync(socket, frames =>
            {
                for (int count = 0; count < 100; count++)
                {
                    int start = frames.BeginFrame();
                    var unfit = new ReplicaMergeResponse(1, ReplicaOutcome.Done);
                    WireCodec.Instance.Encode(new NodeId(member), ActorRole.RingManager, 0, unfit, frames);
                    frames.EndFrame(start);
                }
            });
            socket.Shutdown(SocketShutdown.Send);
            await RawPeer.UntilClosedAsync(socket);
        }
    }

    private static async Task<long> CountedAsync(NodeProcess node, string name)
    {
        JsonElement counters = (await node.Http.GetAsync("/cluster/report")).Json.GetProperty("counters");
        return counters.GetProperty(name).GetInt64();
    }

    private static string PathOf(string key, string query = "") => SpreadKeys.PathOf("faulty", key, query);

    private static string ValueOf(string key) => $"value of the key {key}, long enough to be found";
}

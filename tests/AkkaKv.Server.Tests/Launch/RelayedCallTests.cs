using System.Text;
using AkkaKv.Node.Legacy;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Tests.Node;
using AkkaKv.Redis;
using AkkaKv.Serving.Budget;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Server.Tests.Launch;

/// <summary>The calls that other nodes relay. An exception in their handler would stop the node.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RelayedCallTests
{
    // Arrays are separated by semicolons, and their strings by commas.
    private static readonly string[] Corpus =
    [
        "operation.v1,db0,k,,0,0,0,2,0;set,k,v",
        "operation.v1,db0,k,,1,1,1,3,0;hset,k,f,v",
        "operation.v1,db0,k,1:c,0,0,0,2,1;incr,k;get,k",
        "operation.v1,db0,{a}1,,0,0,0,2,0,db0,{a}2,;smove,{a}1,{a}2,m",
        "operation.v1,db0,{a}1,,0,0,0,2,1,db0,{a}2,;mset,{a}1,1,{a}2,2;del,{a}2",
        "publish,news,text",
        "stopping.v1,b",
        "endpoint.v1",
    ];

    private static readonly string[] Strings =
        ["", "0", "1", "-1", "4", "9223372036854775807", "k", "{a}2", "db1", ".", "a b", "\u00ff", "get", "blpop", "mget", new('x', 5000)];

    [Fact]
    public async Task A_malformed_call_gets_a_reply_and_holds_nothing()
    {
        await using KvNode node = OpenNode.Of(loops: 1);
        await OpenNode.WaitReadyAsync(node);
        var gate = RequestGate.Of(node);
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(gate);
        using IHost host = builder.Build();
        new RedisFacade().Open(node, node.Peers, host.Services, TimeProvider.System);
        int served = 0;

        for (int seed = 0; seed < 20_000; seed++)
        {
            byte[] call = CallOf(new Random(seed));
            EventCodec.DecodePull(call).ShouldBeNull();
            (await Record.ExceptionAsync(async () => served += (await node.Peers.Relay.Handler!(call)).Span is [not (byte)'-', ..] ? 1 : 0))
                .ShouldBeNull($"seed {seed}");
        }

        served.ShouldBeInRange(2000, 18_000);
        (gate.Requests, gate.Bytes, node.Stopped.IsCompleted).ShouldBe((0, 0L, false));
    }

    [Fact]
    public void Malformed_pulls_and_batches_of_events_are_refused_without_an_exception()
    {
        for (int seed = 0; seed < 20_000; seed++)
        {
            var random = new Random(seed);
            byte[] bytes = [1, .. random.GetItems<byte>([0, 0, 1, 1, 2, 98, 128, 255], random.Next(40))];
            Should.NotThrow(() => (EventCodec.DecodePull(bytes), EventCodec.DecodeBatch(bytes)), $"seed {seed}");
        }
    }

    private static byte[] CallOf(Random random)
    {
        List<List<string>> arrays = [.. random.GetItems(Corpus, 1)[0].Split(';').Select(array => array.Split(',').ToList())];
        for (int changes = random.Next(3); changes > 0; changes--)
        {
            List<string> parts = arrays[random.Next(arrays.Count)];
            int at = random.Next(parts.Count + 1);
            parts.RemoveRange(at, Math.Min(parts.Count - at, random.GetItems([0, 1, 1, 1, 3], 1)[0]));
            parts.InsertRange(at, random.GetItems(Strings, random.Next(4) == 0 ? 0 : 1));
        }

        byte[] call = Encoding.Latin1.GetBytes(string.Concat(arrays.Take(random.Next(1, 8))
            .Select(parts => $"*{parts.Count}\r\n{string.Concat(parts.Select(part => $"${part.Length}\r\n{part}\r\n"))}")));
        if (random.Next(8) == 0)
            call[random.Next(call.Length)] = random.GetItems("*$-09\r\n"u8, 1)[0];
        return random.Next(16) == 0 ? call[..random.Next(call.Length)] : call;
    }
}

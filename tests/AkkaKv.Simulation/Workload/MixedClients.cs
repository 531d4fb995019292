using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>Clients that mix puts, updates, conditions and commands on the same keys.</summary>
/// <remarks>A write has the name of the command with the same effect, so that one checker serves both.</remarks>
internal sealed class MixedClients(SimWorld world)
{
    /// <summary>A database of Redis.</summary>
    public const string Database = "db1";

    private readonly RandomSource _random = world.Streams.Of("mixed");

    /// <summary>In an ordinary bucket: a log that grows by conditional puts and by APPEND.</summary>
    public OrderedCalls Swapped { get; } = new(world, "swapped", merges: false) { IsAlwaysOrdered = true };

    /// <summary>In an ordinary bucket: a log in a field, which grows by updates with a test.</summary>
    public OrderedCalls Tested { get; } = new(world, "tested", merges: false) { IsAlwaysOrdered = true };

    /// <summary>In an ordinary bucket: a list with the pushes and the pops of both updates and commands.</summary>
    public OrderedCalls Queue { get; } = new(world, "queue", merges: true);

    /// <summary>In a database: a log that grows by APPEND and by puts that have only a context, and whose expiry updates change.</summary>
    public OrderedCalls Log { get; } = new(world, "log", merges: false, Database) { IsAlwaysOrdered = true };

    /// <summary>In a database: a value that commands, puts and deletes replace.</summary>
    public OrderedCalls Register { get; } = new(world, "register", merges: false, Database);

    public OrderedCalls[] All => [Swapped, Tested, Queue, Log, Register];

    public void UseSwapped(Action next)
    {
        if (_random.Chance(0.2))
            Swapped.Run("append #,", next);
        else
            Swap(Swapped, WriteOrder.IfUnchanged, next);
    }

    public void UseTested(Action next) => Tested.Read(read =>
    {
        if (read is { Siblings: [var only] } && (string?)(JsonNode.Parse(only.Value.Span)!["log"] as JsonValue) is { } log)
            Tested.Put("swap", number => new Update().Test("/log", log).Replace("/log", $"{log}{number},").ToPut(), default, next);
        else
            Tested.Run("hsetnx log 0,", next);
    });

    public void UseQueue(Action next)
    {
        switch (_random.Next(4))
        {
            case 0: Queue.Put("rpush", static number => new Update().Push("", $"{number}").ToPut(), default, next); break;
            case 1: Queue.Put("lpop", static _ => new Update().Pop("", front: true).ToPut(), default, next); break;
            default: Queue.Run(_random.Of("rpush #", "lpop"), next); break;
        }
    }

    public void UseLog(Action next)
    {
        switch (_random.Next(5))
        {
            case 0: Log.Put("expire", static _ => new Update().Expire("", TimeSpan.FromDays(10_000)).ToPut(), default, next); break;
            case 1 or 2: Swap(Log, WriteOrder.Concurrent, next); break;
            default: Log.Run("append #,", next); break;
        }
    }

    public void UseRegister(Action next)
    {
        switch (_random.Next(8))
        {
            case 0: Register.Put("set", ValueOf, default, next); break;
            case 1: Register.Put("setnx", ValueOf, WriteOrder.IfUnchanged, next); break;
            case 2: Register.Delete(next); break;
            default: Register.Run(_random.Of("set #", "setnx #", "setnx #", "getset #", "getdel", "del"), next); break;
        }

        static PutRequest ValueOf(int number) => new(Encoding.ASCII.GetBytes($"{number}"));
    }

    // A put without a context would be a SET.
    private static void Swap(OrderedCalls calls, WriteOrder order, Action next) => calls.Read(read =>
    {
        string log = read is { Siblings: [var only, ..] } ? Encoding.ASCII.GetString(only.Value.Span) : "";
        if (read is null)
            next();
        else
            calls.Put("swap", PutOf, read.Context is null ? WriteOrder.IfUnchanged : order, next);

        PutRequest PutOf(int number) => new(Encoding.ASCII.GetBytes($"{log}{number},"), null, read.Context);
    });
}

using System.Text.Json.Nodes;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients of commands and of other ordered writes, beside the other clients; and their checks after healing.</summary>
/// <param name="isolates">One member after the other is cut off, so that owners with old copies become leaders.</param>
internal sealed class OrderedWorkload(SimWorld world, SimNetwork network, long durationTicks, bool isolates) : IWorkload
{
    public const string Available = "ordered writes succeed after healing, and with one link cut";

    private const int Bursts = 10;
    private const int TriesMax = 100;

    private readonly RandomSource _random = world.Streams.Of("ordered");
    private readonly OrderedCalls _log = new(world, "log", merges: false);
    private readonly OrderedCalls _expiries = new(world, "log", merges: false);
    private readonly OrderedCalls _weak = new(world, "weak", merges: false) { WeakensQuorums = true, IsAlwaysOrdered = true };
    private readonly OrderedCalls _counter = new(world, "counter", merges: true);
    private readonly OrderedCalls _hash = new(world, "hash", merges: true);

    // Each burst begins a key, so an owner that is cut off meanwhile has no record of it.
    private readonly OrderedCalls[] _young =
        [.. Enumerable.Range(0, Bursts).Select(at => new OrderedCalls(world, $"young-{at}", merges: false))];
    private readonly MixedClients _mixed = new(world);
    private readonly PipelineWorkload _pipelines = new(world);
    private readonly BurstSessions _sessions = new(world, durationTicks, Bursts, continueChance: 0.5);
    private long _end;

    public bool IsOver => _sessions.AreOver && _pipelines.IsOver;

    private OrderedCalls[] All => [_log, _counter, _hash, _weak, .. _mixed.All];

    private bool CanOrder => world.Members.Count > world.Ring.ReplicaCount / 2 && world.Ring.Topology.IsFounded;

    public void Start()
    {
        _end = world.Now + durationTicks;
        foreach (SimNode node in _random.Chance(0.5) ? world.Nodes : [])
            node.Clock.Jump(_random.Of(-30, 0, 30) * Second);
        _pipelines.Start(durationTicks);
        // With tiny pages the log soon is so long that a new expiry leaves it out.
        Begin(2, _log, next => _log.Run(world.Shape.HasTinyPages ? "append padding,#," : "append #,", next));
        if (world.Shape.HasTinyPages)
            Begin(1, _log, next => _expiries.Run(_random.Of("expireat 400000000#", "expireat 400000000#", "persist"), next));
        Begin(2, _weak, next => _weak.Run("append #,", next));
        Begin(2, _mixed.Swapped, _mixed.UseSwapped);
        Begin(2, _mixed.Tested, _mixed.UseTested);
        Begin(2, _mixed.Queue, _mixed.UseQueue);
        Begin(2, _mixed.Log, _mixed.UseLog);
        Begin(2, _mixed.Register, _mixed.UseRegister);
        Begin(1, _counter, next => _counter.Run("incr", next));
        Begin(2, _hash, next => _hash.Run(_random.Of("hincrbyfloat sum 1", "hsetnx # value"), next));
        Begin(1, _hash, UpdateUnordered);
        Begin(isolates ? 2 : 0, _log, AppendToYoung);
        for (int turn = 1; isolates && turn < Bursts - 1; turn++)
            world.After((turn * durationTicks / Bursts) + _random.Micros(10, 20_000), IsolateOne);

        RandomSource detours = world.Streams.Of("detours");
        if (isolates && detours.Chance(0.2))
            world.After(detours.Next(Bursts) * durationTicks / Bursts, () => PartOwners(detours.Of(All)));
    }

    public void Check()
    {
        End(_mixed.Swapped, "getex").CheckLog();
        End(_mixed.Tested, "hsetnx log 0,");
        End(_mixed.Tested, "hget log").CheckLog();
        End(_mixed.Log, "getex").CheckLog();
        End(_mixed.Register, "getset #").CheckRegister();
        End(_mixed.Queue, "lrange 0 -1").CheckQueue();
        End(_counter, "incr").CheckSum("incr", isAlwaysOrdered: false);
        End(_hash, "hincrbyfloat sum 1").CheckSum("hincrbyfloat", isAlwaysOrdered: true);
        End(_hash, "hkeys").CheckFields();
        End(_log, "append #,");
        foreach (OrderedCalls young in _young.Where(static calls => calls.History.Count > 0))
        {
            End(young, "append #,");
            End(young, "getex").CheckLog();
        }

        _pipelines.Check();
        _weak.WeakensQuorums = false;
        End(_weak, "append #,");
        End(_weak, "getex").CheckLog();
        CutOneLink();
        End(_log, "getex").CheckLog();
        foreach (OrderedCalls calls in All)
            world.Excuses.Checks("ordered keys, to their end", calls.Excuse ?? (CanOrder ? null : Excuses.NoOrder));
        world.Counts.Add(RunCount.OrderedResults, All.Sum(static calls => calls.History.Count(static one => one.Reply is not null)));
    }

    private void Begin(int sessions, OrderedCalls calls, Action<Action> step)
    {
        for (; sessions > 0; sessions--)
            _sessions.Start(_random, () => calls.IsIntact, step);
    }

    private void AppendToYoung(Action next)
    {
        long burst = Bursts - 1 - ((_end - world.Now) * Bursts / durationTicks);
        _young[Math.Clamp(burst - _random.Next(2), 0, Bursts - 1)].Run("append #,", next);
    }

    private void IsolateOne()
    {
        int node = _random.Of<SimNode>([.. world.Members]).Index;
        network.Cut(link => link.From == node != (link.To == node), durationTicks / Bursts);
    }

    // The other nodes then reach every owner, but no owner has a majority.
    private void PartOwners(OrderedCalls calls)
    {
        int[] owners = [.. world.Ring.OwnersOf(world.Ring.PartitionOf(calls.Key)).Select(SimNode.IndexOf)];
        if (world.Members.Count > owners.Length)
            network.Cut(link => owners.Contains(link.From) && owners.Contains(link.To), Math.Min(_end - world.Now, durationTicks / 3));
    }

    // It removes only fields that were acknowledged before its read. A command in flight may run again.
    private void UpdateUnordered(Action next)
    {
        int[] known = [.. _hash.History.Where(static one => one.Reply is not null).Select(static one => one.Number)];
        _hash.Read(read =>
        {
            JsonNode? fields = read is { Siblings: [var only] } && _random.Chance(0.5) ? JsonNode.Parse(only.Value.Span) : null;
            if (Array.Find(known, number => fields?[$"{number}"] is not null) is > 0 and var field)
                _hash.Put($"unset {field}", _ => new Update { Context = read!.Context }.Unset($"/{field}").ToPut(), default, next);
            else
                _hash.Put("update", static number => new Update().Increment($"/{number}", 1).ToPut(), default, next);
        });
    }

    private void CutOneLink()
    {
        SimNode[] owners = world.CandidatesOf(_log.Key);

        // With fewer members than N, the clients' quorum may be all of them.
        if (owners.Length <= (world.Ring.ReplicaCount / 2) + 1 || world.Shape.IsCrowded || !_random.Chance(0.25))
            return;

        // An owner that still recovers lost writes would be a second fault, unless it is the one that loses the link.
        if (world.Shape.RepairsItself)
        {
            Recoveries.AwaitMembers(
                world, node => node == owners[0] ? Recoveries.HasCaughtUp(node) : Recoveries.IsRefilled(node), secondsMax: 60);
        }

        // Without anti-entropy such an owner never refills. A snapshot gives it each key, so a leader cannot tell which of them are whole.
        if (!world.Shape.RepairsItself && !owners.Skip(1).All(Recoveries.IsRefilled))
            return;

        // A link that still waits for its next dial would be a second fault too.
        world.RunUntil(() => network.IsWhole, world.Now + (10 * Second));

        // And a member that has just started on a directory that the voters could not admit: it listens before it takes a ring.
        Recoveries.AwaitMembers(world, static node => node.Life is { HasRing: true }, secondsMax: 10);
        (int from, int to) = (owners[0].Index, _random.Of<SimNode>([.. world.Members.Where(node => node != owners[0])]).Index);
        foreach (SimLink link in _random.Of<SimLink[]>([Link(from, to)], [Link(to, from)], [Link(from, to), Link(to, from)]))
            network.Block(link, 600 * Second);

        // A leader that keeps its majority is not replaced, so the other end of the link must reach it.
        var busy = new OrderedCalls(world, "log", merges: false) { Through = owners[0] };
        bool isCut = true;
        KeepBusy();
        foreach (SimNode node in world.Members.Concat(world.Members))
        {
            _log.Through = node;
            End(_log, "append #,", triesMax: 3);
        }

        isCut = false;

        void KeepBusy()
        {
            if (isCut)
                busy.Run("getex", () => world.After(Second / 4, KeepBusy));
        }

        SimLink Link(int sender, int receiver) => network.Link(sender, receiver);
    }

    private OrderChecker End(OrderedCalls calls, string command, int triesMax = TriesMax)
    {
        for (int tries = 1; world.Violation is null; tries++)
        {
            world.Await<bool>(done => calls.Run(command, () => done(true)));
            if (calls.History[^1].Reply is not null || !calls.IsIntact || !CanOrder)
                break;
            if (tries == triesMax)
                world.Fail(Available, $"{calls.History[^1]} of {calls.Key} failed {tries} times: {calls.LastError?.Detail}");
            world.Wait(_random.Micros(1_000, 500_000));
        }

        return new OrderChecker(world, calls);
    }
}

using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients of a strong key, of a pair of keys and of a lock, beside the other clients; and their checks after healing.</summary>
internal sealed class StrongWorkload : IWorkload
{
    public const string Available = "after healing strong keys can be read and written";
    public const string Reaped = "a deleted strong key is removed from its owners";
    public const string Expires = "a lease that is not renewed ends within its bound";

    private const int Bursts = 16;
    private const int TriesMax = 200;

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly StrongCalls[] _keys;
    private readonly StrongCalls _lock;
    private readonly StrongCalls _abandoned;
    private readonly StrongCalls? _list;
    private readonly BurstSessions _sessions;
    private readonly BurstSessions _appenders;
    private readonly long _burstTicks;

    public StrongWorkload(SimWorld world, long durationTicks)
    {
        (_world, _random, _burstTicks) = (world, world.Streams.Of("strong"), durationTicks / Bursts);
        _keys = [Register([.. "only"u8]), Register([.. "{pair}a"u8], [.. "{pair}b"u8])];
        (_lock, _abandoned) = (Register([.. "lock"u8]), Register([.. "abandoned"u8]));
        _list = world.Shape.HasTinyPages ? Register([.. "list"u8]) : null;
        _sessions = new BurstSessions(world, durationTicks, Bursts, continueChance: 0.5);
        _appenders = new BurstSessions(world, durationTicks, bursts: 10, continueChance: 0.4);
    }

    public bool IsOver => _sessions.AreOver && _appenders.AreOver;

    public void Start()
    {
        StrongCalls[] used = [_keys[0], _keys[0], _keys[0], _keys[1], _keys[1], _lock, _lock];
        foreach ((int number, StrongCalls calls) in used.Index())
            new StrongSession(_world, calls, number, _burstTicks).Start(_sessions, isLock: calls == _lock);
        for (int number = 0; _list is { } list && number < 2; number++)
        {
            RandomSource random = _world.Streams.Of("strong-list-session", number);
            _appenders.Start(random, () => list.IsIntact, next => list.Send(PushTo(list), id: null, tries: 1, random, _ => next()));
        }
    }

    public void Check()
    {
        foreach (StrongCalls calls in _keys)
            Call(calls, new StrongStep(StepKind.Get, default));
        if (_world.Shape is { RepairsItself: true, WaitsForReaping: true })
            DeleteAndReap(_keys[0]);
        foreach (StrongCalls calls in _keys)
        {
            Call(calls, new StrongStep(StepKind.Put, default) { Value = BitConverter.GetBytes(long.MaxValue) }, id: "last");
            Call(calls, new StrongStep(StepKind.Get, default));
            new StrongChecker(_world, calls).CheckKeys();
        }

        if (_list is not null && Call(_list, new StrongStep(StepKind.Get, default)) is { Steps: [var list] })
            new StrongChecker(_world, _list).CheckList(list.Value.Span);
        new StrongChecker(_world, _lock).CheckLock();
        foreach (StrongCalls calls in _keys.Append(_lock))
            _world.Excuses.Checks("strong registers, to their end", calls.IsIntact ? null : Excuses.LostMajority);
        _world.Counts.Add(RunCount.StrongResults, _keys.Append(_lock).Sum(calls => calls.History.Count(call => call.Result is not null)));
        AbandonLock();
    }

    // Each call appends its number, so that votes carry changes of pages.
    private static StrongStep PushTo(StrongCalls list) => new(StepKind.Put, default)
    {
        Value = Encoding.ASCII.GetBytes($$"""[{"op":"push","path":"","values":[{{list.History.Count}}]}]"""),
        ContentType = ContentTypes.Update,
    };

    private StrongCalls Register(byte[] key, params byte[][] others) => new(_world, [key, .. others]);

    private void DeleteAndReap(StrongCalls calls)
    {
        if (Call(calls, new StrongStep(StepKind.Delete, default), id: "delete") is null)
            return;
        if (_world.Persists(() => _world.Members.Any(node => !node.Life!.Store.Look(calls.Register).Object.IsEmpty), 121 * Second, Second))
            _world.Fail(Reaped, $"{calls.Register} is still stored after 120 s");
    }

    // The slowest owner may store the lease a few round trips after the client has its response. One that was busy may have missed it.
    private void AbandonLock()
    {
        // So would one that does not vote yet.
        Recoveries.AwaitMembers(_world, Recoveries.HasCaughtUp, secondsMax: 30);
        var acquire = new StrongStep(StepKind.Acquire, default) { Owner = "first", Lease = TimeSpan.FromSeconds(1) };
        if (!_world.Excuses.Checks("abandoned locks", _world.Shape.IsCrowded ? Excuses.Crowded : null) || Call(_abandoned, acquire) is null)
            return;
        _world.Wait((Second * 101 / 100) + (Second / 10));
        if (Call(_abandoned, acquire with { Owner = "second" }) is { Succeeded: false })
            _world.Fail(Expires, "a lease of 1 s was still held after 1.11 s");
    }

    private StrongResult? Call(StrongCalls calls, StrongStep step, string? id = null)
    {
        StrongResult? result = _world.Await<StrongResult?>(done => calls.Send(step, id, TriesMax, _random, done));
        if (result is null && calls.IsIntact)
            _world.Fail(Available, $"a {step.Kind} of {calls.Register} failed {TriesMax} times");
        return result;
    }
}

using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients of a strong key, of a pair of keys and of a lock, beside the other clients; and their checks after healing.</summary>
internal sealed class StrongWorkload
{
    public const string Available = "after healing strong keys can be read and written";
    public const string Reaped = "a deleted strong key is removed from its owners";
    public const string Expires = "a lease that is not renewed ends within its bound";

    private const long Second = TimeSpan.TicksPerSecond;
    private const int TriesMax = 200;

    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly StrongCalls[] _keys;
    private readonly StrongCalls _lock;
    private readonly StrongCalls _abandoned;
    private readonly StrongSession[] _sessions;
    private readonly StrongCalls? _list;
    private readonly StrongListSession[] _appenders;

    public StrongWorkload(SimWorld world, long durationTicks)
    {
        (_world, _random) = (world, world.Streams.Of("strong"));
        _keys = [Register([.. "only"u8]), Register([.. "{pair}a"u8], [.. "{pair}b"u8])];
        (_lock, _abandoned) = (Register([.. "lock"u8]), Register([.. "abandoned"u8]));
        StrongCalls[] used = [_keys[0], _keys[0], _keys[0], _keys[1], _keys[1], _lock, _lock];
        _sessions = [.. used.Select((calls, number) => new StrongSession(world, calls, calls == _lock, number, durationTicks))];
        _list = world.Shape.HasTinyPages ? Register([.. "list"u8]) : null;
        _appenders = _list is null ? [] : [new(world, _list, 0, durationTicks), new(world, _list, 1, durationTicks)];
    }

    public bool IsOver => _sessions.All(static session => session.IsOver) && _appenders.All(static session => session.IsOver);

    public StrongCounts Counts => new(
        _keys.Append(_lock).Sum(static calls => calls.History.Count(static call => call.Result is not null)),
        _keys.Length + 1,
        _keys.Append(_lock).Count(static calls => calls.IsIntact));

    public void Start()
    {
        Array.ForEach(_sessions, static session => session.Start());
        Array.ForEach(_appenders, static session => session.Start());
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
        AbandonLock();
    }

    private StrongCalls Register(byte[] key, params byte[][] others) => new(_world, [key, .. others]);

    private void DeleteAndReap(StrongCalls calls)
    {
        if (Call(calls, new StrongStep(StepKind.Delete, default), id: "delete") is null)
            return;
        long deadline = _world.Now + (120 * Second);
        while (_world.Violation is null && _world.Members.Any(node => !node.Life!.Store.Look(calls.Register).Object.IsEmpty))
        {
            if (_world.Now > deadline)
                _world.Fail(Reaped, $"{calls.Register} is still stored after 120 s");
            _world.Wait(Second);
        }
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

/// <param name="Results">The responses that were checked.</param>
/// <param name="Intact">The registers that were checked to the end, because they never lost a majority of their copies.</param>
public readonly record struct StrongCounts(long Results, long Registers, long Intact)
{
    public StrongCounts Plus(StrongCounts other) => new(Results + other.Results, Registers + other.Registers, Intact + other.Intact);
}

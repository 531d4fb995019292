using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>A client of one register, which is keys or a lock.</summary>
internal sealed class StrongSession(SimWorld world, StrongCalls calls, int number, long burstTicks)
{
    private readonly RandomSource _random = world.Streams.Of("strong-session", number);
    private long _version;
    private int _acquisitions;
    private bool _holds;

    public void Start(BurstSessions sessions, bool isLock) => sessions.Start(_random, () => calls.IsIntact, isLock ? UseLock : UseKeys);

    private void UseKeys(Action next)
    {
        if (calls.Keys.Count == 1 && _random.Chance(0.3))
            RunCommand(OnResult);
        else
            RunStep(OnResult);

        void OnResult(StrongResult? result)
        {
            _version = result?.Steps[0].Version ?? _version;
            next();
        }
    }

    private StrongStep NextPut() => new(StepKind.Put, default) { Value = BitConverter.GetBytes(calls.History.Count + 1L) };

    private void RunCommand(Action<StrongResult?> done)
    {
        StrongStep put = NextPut();
        var command = new CommandOperation([[.. "getset"u8], calls.Keys[0], put.Value.ToArray()], IsResp3: false);
        calls.Send(put, id: null, tries: 1, _random, done, command);
    }

    private void RunStep(Action<StrongResult?> done)
    {
        long value = calls.History.Count + 1;

        // Two such values move the keys of a tag to its tree, until they are deleted.
        int padding = world.Shape.HasTinyPages && calls.Keys.Count > 1 && value % 8 == 0 ? 1100 : 0;
        StepKind kind = _random.Chance(0.1) ? StepKind.Delete : _random.Of(StepKind.Get, StepKind.Put);
        var step = new StrongStep(kind, default)
        {
            Value = kind == StepKind.Put ? (byte[])[.. BitConverter.GetBytes(value), .. new byte[padding]] : default,
            IfVersion = kind != StepKind.Get && _random.Chance(0.6) ? _version : null,
        };
        string? id = _random.Chance(0.25) ? $"{value}" : null;
        calls.Send(step, id, tries: id is null ? 1 : 3, _random, done);
    }

    private void UseLock(Action next)
    {
        StepKind kind = _holds ? _random.Of(StepKind.Renew, StepKind.Release, StepKind.Acquire) : StepKind.Acquire;
        var step = new StrongStep(kind, default) { Owner = $"{number}-{_acquisitions}" };
        if (kind == StepKind.Acquire)
            step = step with { Lease = new TimeSpan(burstTicks * (1 + (number % 2))), Waits = _random.Chance(0.5) };
        calls.Send(step, id: null, tries: 1, _random, result =>
        {
            // Some clients die with the lock, or in its queue.
            bool isGone = kind == StepKind.Release || _random.Chance(0.1);
            _holds = result is { Succeeded: true } && !isGone;
            _acquisitions += isGone ? 1 : 0;
            var wait = new StrongStep(StepKind.Inspect, default) { Owner = step.Owner, WaitTime = step.Lease / 2 };
            if (step.Waits && !_holds && _random.Chance(0.7))
                calls.Send(wait, id: null, tries: 1, _random, _ => next());
            else
                next();
        });
    }
}

using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Registers;

/// <summary>When a <see cref="Proposal"/> begins its next attempt. Its times are drawn at random, so that two rivals drift apart.</summary>
/// <remarks>At most one timer runs. A mutable part of its proposal: never copy it.</remarks>
[StructLayout(LayoutKind.Auto)]
internal struct ProposalPace
{
    // These times only matter after a lost message, or when another proposer has died.
    public static readonly TimeSpan VotePatience = TimeSpan.FromMilliseconds(400);
    public static readonly TimeSpan RivalPatience = TimeSpan.FromMilliseconds(25);

    // Pauses, waits and bids grow with the attempts up to this number.
    private const int CountedAttemptsMax = 6;

    private TimerId? _timer;

    /// <summary>Those since the last success, including the present one.</summary>
    public int Attempts { get; private set; }

    public readonly TimeSpan BackOff => TimeSpan.FromMilliseconds(1 << Attempts);

    public void CountAttempt() => Attempts = Math.Min(Attempts + 1, CountedAttemptsMax);

    public void OnSuccess() => Attempts = 0;

    public void RetryAfter(IActorContext context, StoreKey key, TimeSpan time)
    {
        CancelTimer(context);
        _timer = context.StartTimer(time * (0.5 + context.Random.NextDouble()), new ProposalDue(key));
    }

    public void CancelTimer(IActorContext context)
    {
        if (_timer is { } timer)
            context.CancelTimer(timer);
        _timer = null;
    }
}

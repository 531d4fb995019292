using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hosting;

/// <summary>
/// Fresh numbers for the actors that a node spawns. A number modulo the loops is the actor's loop, so that
/// <see cref="LoopRoute"/> finds it without a shared table.
/// </summary>
/// <param name="first">The first number, counted in draws.</param>
/// <param name="loops">The event loops of the node.</param>
public sealed class ActorNumbers(ulong first, int loops)
{
    private ulong _next = first;

    public int Loops { get; } = loops;

    /// <summary>
    /// Numbers from a random start: after a restart, a late reply to a request of the old process must not reach a new
    /// request that has the same number.
    /// </summary>
    public static ActorNumbers From(RandomSource random, int loops) => new(random.NextUInt64() >> 12, loops);

    /// <summary>Takes a number that is not tied to a loop, for something other than an actor.</summary>
    public ulong Draw() => _next++;

    /// <summary>The number of a new actor of a loop.</summary>
    public ulong DrawFor(int loop) => (_next++ * (ulong)Loops) + (ulong)loop;
}

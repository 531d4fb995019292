namespace AkkaKv.Core.Kernel;

/// <summary>
/// A small random generator whose sequence is fixed by its seed on every machine and version.
/// Source: SplitMix64, Steele, Lea and Flood 2014.
/// </summary>
public sealed class RandomSource(ulong seed)
{
    private ulong _state = seed;

    /// <summary><see cref="Next"/> as a function that is made once.</summary>
    public Func<int, int> Draw => field ??= Next;

    /// <summary>64 random bits.</summary>
    public ulong NextUInt64()
    {
        _state += 0x9E3779B97F4A7C15;
        ulong z = _state;
        z = (z ^ (z >> 30)) * 0xBF58476D1CE4E5B9;
        z = (z ^ (z >> 27)) * 0x94D049BB133111EB;
        return z ^ (z >> 31);
    }

    /// <summary>A whole number from 0 to <paramref name="bound"/> − 1.</summary>
    public int Next(int bound)
    {
        Invariant.Require(bound > 0, "the bound of a random number is positive", bound);
        return (int)Math.BigMul(NextUInt64(), (ulong)bound, out _);
    }

    /// <summary>A number from 0 to less than 1.</summary>
    public double NextDouble() => (NextUInt64() >> 11) * (1.0 / (1UL << 53));
}

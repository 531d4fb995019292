using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Bounds the values in the unordered commands of an event loop. A short APPEND reads and writes its whole string.</summary>
internal sealed class LargeEffects
{
    public const int UncountedBytesMax = 64 << 10;

    private const int BytesMax = 32 << 20;

    private long _bytes;

    public static LargeEffects Of(IActorContext context) => context.Shared.Find<LargeEffects>() ?? context.Shared.Add(new LargeEffects());

    /// <summary>One value always fits, whatever its size.</summary>
    public bool TryEnter(long bytes)
    {
        bool fits = _bytes == 0 || _bytes + bytes <= BytesMax;
        _bytes += fits ? bytes : 0;
        return fits;
    }

    public void Leave(long bytes) => _bytes -= bytes;
}

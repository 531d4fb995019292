using System.Buffers;

namespace AkkaKv.Wire.Frames;

/// <summary>The arrays of frames. The shared pool would round a large one up to a power of two, and keep several of each size.</summary>
public static class FrameArrays
{
    private const int PooledBytesMax = 4 << 20;

    // A sign of life behind a large frame must not double its array.
    private const int SpareBytes = 64;

    public static byte[] Rent(int bytes) =>
        bytes <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes + SpareBytes);

    public static void Return(byte[] array)
    {
        if (array.Length is > 0 and <= PooledBytesMax)
            ArrayPool<byte>.Shared.Return(array);
    }
}

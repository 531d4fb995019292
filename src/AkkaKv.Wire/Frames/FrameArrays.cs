using System.Buffers;

namespace AkkaKv.Wire.Frames;

/// <summary>The arrays of frames. The shared pool would round a large one up to a power of two, and keep several of each size.</summary>
public static class FrameArrays
{
    private const int PooledBytesMax = 4 << 20;

    public static byte[] Rent(int bytes) =>
        bytes <= PooledBytesMax ? ArrayPool<byte>.Shared.Rent(bytes) : GC.AllocateUninitializedArray<byte>(bytes);

    public static void Return(byte[] array)
    {
        if (array.Length is > 0 and <= PooledBytesMax)
            ArrayPool<byte>.Shared.Return(array);
    }
}

using AkkaKv.Core.Kernel;

namespace AkkaKv.Benchmarks;

/// <summary>Keys and objects that are equal in every run.</summary>
internal static class Samples
{
    public static StoreKey Key(int number) => StoreKey.Of("bench", BitConverter.GetBytes((ulong)number));

    public static byte[] Bytes(int count)
    {
        var bytes = new byte[count];
        new Random(1).NextBytes(bytes);
        return bytes;
    }
}

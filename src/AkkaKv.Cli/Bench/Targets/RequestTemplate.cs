using System.Text;

namespace AkkaKv.Cli.Bench.Targets;

/// <summary>A reusable request: each operation overwrites the bytes of its key.</summary>
/// <param name="before">Everything up to the key, in ASCII.</param>
/// <param name="keyLength">The length of the key in bytes.</param>
/// <param name="after">Everything behind it.</param>
internal sealed class RequestTemplate(string before, int keyLength, params byte[][] after)
{
    private readonly byte[] _bytes =
        [.. Encoding.ASCII.GetBytes(before), .. new byte[keyLength], .. after.SelectMany(static part => part).ToArray()];

    public ReadOnlyMemory<byte> With(ReadOnlySpan<byte> key)
    {
        key.CopyTo(_bytes.AsSpan(before.Length, keyLength));
        return _bytes;
    }

    /// <summary>The request for the <see cref="BenchKey"/> of this number.</summary>
    public ReadOnlyMemory<byte> With(int key)
    {
        BenchKey.Write(_bytes.AsSpan(before.Length, keyLength), key);
        return _bytes;
    }
}

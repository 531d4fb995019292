using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Registers;

/// <summary>The progress of an upload to a strong key. It outlives its commit, so that a repeated commit finds it.</summary>
/// <param name="Steps">The number of the last step that it has taken.</param>
/// <param name="WrittenAtMillis">The time of the original write of its value.</param>
/// <param name="EndMillis">It is removed at this time, unless another step comes.</param>
internal sealed record KeyUpload(ulong Id, int Steps, long WrittenAtMillis, long EndMillis)
{
    public static KeyUpload Decode(ReadOnlyMemory<byte> bytes, long endMillis)
    {
        var input = new ByteReader(bytes);
        return new KeyUpload(input.UInt64(), input.Count(int.MaxValue), (long)input.VarInt(), endMillis);
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ByteWriter(RegisterContent.OverheadBytes);
        output.UInt64(Id);
        output.VarInt((ulong)Steps);
        output.VarInt((ulong)WrittenAtMillis);
        return output.Written;
    }
}

using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Registers;

/// <summary>The progress of an upload to a strong key. It outlives its commit, so that a repeated commit finds it.</summary>
/// <param name="Steps">The number of the last step that it has taken.</param>
/// <param name="WrittenAtMillis">The time of the original write of its value.</param>
/// <param name="EndMillis">It is removed at this time, unless another step comes.</param>
internal sealed record KeyUpload(ulong Id, int Steps, long WrittenAtMillis, long EndMillis)
{
    /// <summary>The fencing token that outlives a deleted or expired key; 0 for none. Without an upload, the other fields are 0.</summary>
    /// <remarks>It is stored here because every release hides an upload from readers, keeps its register, and lets it expire.</remarks>
    public long FencingToken { get; init; }

    /// <summary>The version that has removed the key, if a history needs its name; else 0. It is stored here for the same reason.</summary>
    public ulong RemovedIn { get; init; }

    /// <summary>The record of a key without an upload.</summary>
    public static KeyUpload None { get; } = new(Id: 0, Steps: 0, WrittenAtMillis: 0, EndMillis: 0);

    public static KeyUpload Decode(ReadOnlyMemory<byte> bytes, long endMillis)
    {
        var input = new ByteReader(bytes);
        var upload = new KeyUpload(input.UInt64(), input.Count(int.MaxValue), (long)input.VarInt(), endMillis);
        return upload with { FencingToken = input.Left > 0 ? (long)input.VarInt() : 0, RemovedIn = input.Left > 0 ? input.VarInt() : 0 };
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ByteWriter(RegisterContent.OverheadBytes);
        output.UInt64(Id);
        output.VarInt((ulong)Steps);
        output.VarInt((ulong)WrittenAtMillis);
        if (FencingToken > 0 || RemovedIn > 0)
            output.VarInt((ulong)FencingToken);
        if (RemovedIn > 0)
            output.VarInt(RemovedIn);
        return output.Written;
    }

    /// <summary>Takes over the token and the removal of the record that it replaces, for as long as that would have kept them.</summary>
    public KeyUpload InPlaceOf(KeyUpload? earlier) => earlier is { FencingToken: > 0 } or { RemovedIn: > 0 }
        ? earlier with { Id = Id, Steps = Steps, WrittenAtMillis = WrittenAtMillis, EndMillis = Math.Max(EndMillis, earlier.EndMillis) }
        : this;
}

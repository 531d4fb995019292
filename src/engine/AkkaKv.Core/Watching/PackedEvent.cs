using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Watching;

/// <summary>The event of a write as bytes in memory. As objects, each kept event would cost the garbage collector several copies.</summary>
internal readonly struct PackedEvent(ReadOnlyMemory<byte> bytes)
{
    public static PackedEvent Append(ref ByteWriter chunk, KeyEvent one)
    {
        int start = chunk.Written.Length;
        chunk.Text(one.Key!.Bucket);
        chunk.Block(one.Key.Name.Span);
        chunk.Text(one.Tag ?? "");
        chunk.Block(one.Context is null ? default : one.Context.Token.Span);
        chunk.VarInt((ulong)one.Kind);
        chunk.VarInt(one.IsIndeterminate ? 1UL : 0);
        chunk.VarInt((ulong)one.Expiry);
        chunk.VarInt((ulong)one.Connection);
        return new PackedEvent(chunk.Written[start..]);
    }

    public bool Matches(WatchQuery query)
    {
        var input = new ByteReader(bytes);
        ReadOnlySpan<byte> bucket = input.Block(bytes.Length).Span, name = input.Block(bytes.Length).Span;
        return (query.Bucket is null || Ascii.Equals(bucket, query.Bucket))
            && (query.IsExact ? name.SequenceEqual(query.Prefix.Span) : name.StartsWith(query.Prefix.Span));
    }

    /// <summary>A copy, so that one event does not keep a whole chunk in memory.</summary>
    public KeyEvent Unpack()
    {
        var input = new ByteReader(bytes);
        var key = new EntryKey(input.Text(bytes.Length), input.Block(bytes.Length).ToArray());
        (string tag, byte[] token) = (input.Text(bytes.Length), input.Block(bytes.Length).ToArray());
        return new KeyEvent((KeyEventKind)input.VarInt(), key, tag is "" ? null : tag, token is [] ? null : new CausalContext(token))
        {
            IsIndeterminate = input.VarInt() == 1,
            Expiry = (ExpiryChange)input.VarInt(),
            Connection = (long)input.VarInt(),
        };
    }
}

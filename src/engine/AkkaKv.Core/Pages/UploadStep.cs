using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>The numbers travel between a restore and the nodes.</summary>
public enum UploadVerb : byte
{
    Begin = 0,

    /// <summary>Adds a plain value, or the outline of the structured value, or runs an update on that.</summary>
    Add = 1,

    /// <summary>Replaces all values of the key by those of the upload.</summary>
    Commit = 2,
}

/// <summary>A step of an upload, which replaces the values of a key at once, however large they are. See ADR 106.</summary>
/// <remarks>
/// It travels as the body of an update, so it takes the same way to the key's first reachable owner. It begins with a byte that no JSON
/// has. Every step may be repeated.
/// </remarks>
/// <param name="Id">Random.</param>
/// <param name="Number">0 for the beginning, and one more for each further step.</param>
public sealed record UploadStep(UploadVerb Verb, ulong Id, int Number)
{
    private const byte Mark = 0;
    private const byte Format = 1;

    /// <summary>What the step adds.</summary>
    public ValueContent Content { get; init; } = new(default, null, 0);

    /// <summary>After a commit, a strong key refuses writes with a lower token; 0 for none.</summary>
    public long FencingToken { get; init; }

    /// <returns>Null for any other write.</returns>
    public static UploadVerb? VerbOf(string? contentType, ReadOnlyMemory<byte> body) =>
        contentType == ContentTypes.Update && body.Span is [Mark, Format, <= (byte)UploadVerb.Commit and var verb, ..]
            ? (UploadVerb)verb
            : null;

    /// <returns>Null for any other write, and for a malformed step.</returns>
    public static UploadStep? Decode(ValueContent write)
    {
        if (VerbOf(write.ContentType, write.Payload) is not { } verb)
            return null;
        var input = new ByteReader(write.Payload[3..]);
        var step = new UploadStep(verb, input.UInt64(), input.Count(int.MaxValue)) { FencingToken = (long)input.VarInt() };
        (long writtenAt, long expiresAt) = ((long)input.UInt64(), (long)input.UInt64());
        string type = input.Text(PutRequest.ContentTypeCharsMax);
        var content = new ValueContent(input.Block(int.MaxValue), type.Length == 0 ? null : type, writtenAt, expiresAt);
        bool isValid = content.HasCalendarTimes && !type.AsSpan().ContainsAnyExceptInRange(' ', '~') && !ContentTypes.IsMisspelled(type);
        return input.IsComplete && isValid ? step with { Content = content } : null;
    }

    /// <summary>The write that carries the step. Its time of writing marks it as a copy, which may exceed the size of a value.</summary>
    public PutRequest ToPut()
    {
        var output = new ByteWriter(Content.Payload.Length + 128);
        output.Bytes([Mark, Format, (byte)Verb]);
        output.UInt64(Id);
        output.VarInt((ulong)Number);
        output.VarInt((ulong)FencingToken);
        output.UInt64((ulong)Content.WrittenAtMillis);
        output.UInt64((ulong)Content.ExpiresAtMillis);
        output.Text(Content.ContentType ?? "");
        output.Block(Content.Payload.Span);
        return new PutRequest(output.Written, ContentTypes.Update) { WrittenAt = DateTimeOffset.UnixEpoch };
    }
}

using System.Security.Cryptography;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>
/// Converts version vectors to the tokens that clients carry, and back. A token is bound to its key and sealed, because a
/// client could otherwise forge a vector that covers writes it has not read, and so delete values of others.
/// </summary>
/// <remarks>
/// Layout: a format byte; the vector; 16 bytes of HMAC-SHA-256 over format, vector and key. The format is 1, or 2 for a token that only
/// updates accept. It is 3 or 4 instead if the secret is the cluster's own. See ADR 140.
/// Not safe for several threads: a gateway shares its seal only with the coordinators of its loop.
/// </remarks>
public sealed class ContextSeal(ReadOnlySpan<byte> secret)
{
    private const byte Format = 1;
    private const byte FormatOfUpdates = 2;
    private const byte AgreedFormat = 3;
    private const byte AgreedFormatOfUpdates = 4;
    private const int SealBytes = 16;

    // Every response has a token, and setting up a key costs more than the hash itself.
    private readonly IncrementalHash _hmac = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, SHA256.HashData(secret));

    /// <summary>Its secret is no secret, and serves only until the members have agreed on one.</summary>
    internal bool IsProvisional { get; init; }

    // The seal that an agreed one has replaced; null for the others.
    private ContextSeal? Former { get; init; }

    private bool AcceptsFormer { get; init; }

    /// <summary>The seal that replaces this provisional one.</summary>
    /// <param name="acceptsFormer">It also opens the tokens of this one.</param>
    internal ContextSeal ReplacedBy(ClusterSecret agreed, bool acceptsFormer)
    {
        var bytes = new ByteWriter(2 * sizeof(ulong));
        bytes.UInt64(agreed.High);
        bytes.UInt64(agreed.Low);
        return new ContextSeal(bytes.Written.Span) { Former = this, AcceptsFormer = acceptsFormer };
    }

    /// <summary>The token of a vector for a key.</summary>
    /// <param name="onlyForUpdates">The client has not read the values that the vector covers, so the token must not replace them.</param>
    public CausalContext Seal(StoreKey key, VersionVector vector, bool onlyForUpdates = false)
    {
        var writer = new ByteWriter(1 + 2 + (vector.Newest.Length * 18) + SealBytes);
        (byte plain, byte ofUpdates) = Former is null ? (Format, FormatOfUpdates) : (AgreedFormat, AgreedFormatOfUpdates);
        writer.Byte(onlyForUpdates ? ofUpdates : plain);
        SiblingSetCodec.WriteVector(ref writer, vector);
        Span<byte> mac = stackalloc byte[HMACSHA256.HashSizeInBytes];
        Sign(key, writer.Written.Span, mac);
        writer.Bytes(mac[..SealBytes]);
        return new CausalContext(writer.Written);
    }

    /// <summary>Opens a token that was issued for this key. Null gives the empty vector.</summary>
    /// <returns>False, with the error, when the token was not issued for this key.</returns>
    public bool TryOpen(StoreKey key, CausalContext? context, out VersionVector vector, out KvError? fault)
    {
        vector = VersionVector.Empty;
        fault = null;
        if (context is null)
            return true;
        ReadOnlyMemory<byte> token = context.Token;
        if (token.Length is < 2 + SealBytes or > CausalContext.TokenBytesMax)
        {
            fault = ReplicaErrors.ContextLength(token.Length, 2 + SealBytes);
            return false;
        }

        bool isAgreed = token.Span[0] is AgreedFormat or AgreedFormatOfUpdates;
        if (!isAgreed && Former is not null)
        {
            if (Former.TryOpen(key, context, out vector, out fault) && !AcceptsFormer)
                (vector, fault) = (VersionVector.Empty, ReplicaErrors.OutdatedContext());
            return fault is null;
        }

        ReadOnlyMemory<byte> body = token[..^SealBytes];
        Span<byte> mac = stackalloc byte[HMACSHA256.HashSizeInBytes];
        Sign(key, body.Span, mac);
        var reader = new ByteReader(body);
        bool sealedByUs = CryptographicOperations.FixedTimeEquals(mac[..SealBytes], token.Span[^SealBytes..]);
        if (sealedByUs && reader.Byte() is >= Format and <= AgreedFormatOfUpdates && SiblingSetCodec.TryReadVector(ref reader, out vector)
            && reader.IsComplete)
            return true;
        vector = VersionVector.Empty;
        fault = isAgreed && IsProvisional ? ReplicaErrors.SecretUnknown() : ReplicaErrors.ForeignContext();
        return false;
    }

    /// <summary>Whether a token that could be opened was sealed only for updates.</summary>
    public static bool IsOnlyForUpdates(CausalContext? context) =>
        context is { Token.Span: [FormatOfUpdates or AgreedFormatOfUpdates, ..] };

    /// <summary>Whether there is a context, and it comes from a read or from a plain write.</summary>
    public static bool IsOfRead(CausalContext? context) => context is not null && !IsOnlyForUpdates(context);

    private void Sign(StoreKey key, ReadOnlySpan<byte> body, Span<byte> mac)
    {
        // After its bucket was emptied a context stays valid, as it does after its key was deleted and reaped.
        ReadOnlySpan<byte> name = (key.Generation == 0 ? key : key.In(0)).Bytes.Span;

        // In one piece, because a call into the system's library costs more than hashing these bytes.
        int length = body.Length + name.Length;
        Span<byte> signed = length <= 256 ? stackalloc byte[length] : new byte[length];
        body.CopyTo(signed);
        name.CopyTo(signed[body.Length..]);
        _hmac.AppendData(signed);
        _hmac.GetHashAndReset(mac);
    }
}

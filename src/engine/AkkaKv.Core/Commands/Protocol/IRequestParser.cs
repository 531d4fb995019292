using System.Buffers;

namespace AkkaKv.Commands.Protocol;

/// <summary>Reads requests from bytes that arrive in pieces. It allocates an argument only when all its bytes have arrived.</summary>
internal interface IRequestParser
{
    /// <summary>The memory of the request that is not complete yet.</summary>
    long HeldBytes { get; }

    /// <summary>The limits of <see cref="BeforeLogin"/> apply.</summary>
    bool IsBeforeLogin { get; set; }

    /// <summary>Drops the request that is arriving, for which the node has no memory. Its reply is then an error.</summary>
    /// <returns>False when the connection must end instead.</returns>
    bool TryShed() => false;

    /// <summary>Reads the next request, and removes the bytes that it has read from the input.</summary>
    /// <returns>Null when more bytes are needed.</returns>
    /// <exception cref="RedisException">The input is malformed or too large. The parser cannot continue.</exception>
    Request? Next(ref ReadOnlySequence<byte> input);
}

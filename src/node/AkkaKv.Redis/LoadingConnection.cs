using System.Buffers;
using System.IO.Pipelines;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis;

/// <summary>Answers each request of a Redis client with LOADING, until the node has started.</summary>
internal sealed class LoadingConnection(IDuplexPipe transport, Func<bool> isOpen)
{
    // The node has no budget for requests yet, and knows no users.
    private const int RequestBytesMax = 32 << 10;

    private static readonly Reply Loading = Reply.Error(ClientProtocol.Redis.Starting);

    private readonly RequestParser _parser = new(RequestBytesMax);
    private bool _isWithinRequest;

    // A client may send further commands without looking at a reply. They must not run outside of their MULTI, or in another database.
    private bool _expectsTransaction;
    private bool _expectsSettings;

    /// <returns>True when the node can serve the rest of the input; false when the connection must end.</returns>
    public async Task<bool> RefuseUntilOpenAsync(CancellationToken closing)
    {
        try
        {
            while (true)
            {
                ReadResult read = await transport.Input.ReadAsync(closing);
                bool hasOpened = isOpen();
                if (hasOpened && !_isWithinRequest && !_expectsTransaction && !_expectsSettings)
                {
                    transport.Input.AdvanceTo(read.Buffer.Start);
                    return true;
                }

                bool isReadable = TryRefuseAll(read.Buffer);
                if ((await transport.Output.FlushAsync(closing)).IsCompleted || read.IsCompleted || !isReadable
                    || (hasOpened && (_expectsTransaction || _expectsSettings)))
                    return false;
            }
        }
        catch (Exception closed) when (closed is IOException or OperationCanceledException)
        {
            return false;
        }
    }

    private bool TryRefuseAll(ReadOnlySequence<byte> rest)
    {
        try
        {
            for (_isWithinRequest |= !rest.IsEmpty; _parser.Next(ref rest) is { } request; _isWithinRequest = !rest.IsEmpty)
            {
                transport.Output.Write(Loading.Bytes.Span);
                switch (request.Name)
                {
                    case "multi" or "watch": _expectsTransaction = true; break;
                    case "exec" or "discard": _expectsTransaction = false; break;
                    case "select" or "auth" or "hello" or "kv.quorum" or "subscribe" or "psubscribe" or "ssubscribe":
                    case "client" when request.Keyword(1) == "reply": _expectsSettings = true; break;
                    case "quit" or "post" or "host:": return false;
                    default: break;
                }
            }

            return true;
        }
        catch (RedisException)
        {
            transport.Output.Write(Loading.Bytes.Span);
            return false;
        }
        finally
        {
            transport.Input.AdvanceTo(rest.Start, rest.End);
        }
    }
}

using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Listeners.Tls;

/// <summary>
/// Resets the connection after a damaged record, and then behaves like a closed one. The web server logs an exception of its transport
/// as an error, so any client could fill the log.
/// </summary>
internal sealed class AbortingSslStream(Stream transport, ConnectionContext connection) : SslStream(transport)
{
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            return await base.ReadAsync(buffer, cancellationToken);
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException)
        {
            connection.Abort();
            return 0;
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException)
        {
            connection.Abort();
        }
    }
}

using System.Net.Sockets;
using System.Text;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Pbm;

/// <summary>A client of the documented protocol that shares no code with the host.</summary>
internal sealed class RawConnection(TcpClient tcp) : IDisposable
{
    private readonly StreamReader _reader = new(tcp.GetStream());

    public static async Task<RawConnection> OpenAsync(int port, string request = "")
    {
        var tcp = new TcpClient("127.0.0.1", port);
        var connection = new RawConnection(tcp);
        await connection.ExpectAsync("""{"protocol":"akkakv-pbm/1","tls":false,""");
        await tcp.Client.SendAsync(Encoding.UTF8.GetBytes(request));
        return connection;
    }

    public static async Task<RawConnection> TailAsync(int port, string login = "")
    {
        RawConnection tail = await OpenAsync(port, $"{{\"command\":\"cluster tail\"{login}}}\n");
        await tail.ExpectAsync("MemberUp");
        return tail;
    }

    public async Task ExpectAsync(string text)
    {
        using var limit = new CancellationTokenSource(Wait.Long);
        string lines = "";
        while (!lines.Contains(text, StringComparison.Ordinal))
            lines += (await _reader.ReadLineAsync(limit.Token)).ShouldNotBeNull($"Expected {text} in {lines}");
    }

    public async Task ExpectEndAsync()
    {
        try
        {
            (await _reader.ReadLineAsync().WaitAsync(Wait.Long)).ShouldBeNull();
        }
        catch (IOException reset) when (reset.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The host closed the connection during a read.
        }
    }

    public void Dispose()
    {
        _reader.Dispose();
        tcp.Dispose();
    }
}

using System.Globalization;
using System.Net.Sockets;
using System.Text;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Sends inline commands, and returns each reply as its lines with spaces between them.</summary>
internal sealed class RawClient : IDisposable
{
    private readonly TcpClient _socket;
    private readonly Stream _output;
    private readonly BufferedStream _input;

    /// <param name="port">On the loopback address.</param>
    /// <param name="secure">Begins TLS on the connection; null for none.</param>
    public RawClient(int port, Func<Stream, Stream>? secure = null, TimeSpan? timeout = null)
    {
        int millis = (int)(timeout ?? Wait.Long).TotalMilliseconds;
        _socket = new TcpClient("127.0.0.1", port) { NoDelay = true, ReceiveTimeout = millis, SendTimeout = millis };
        _output = secure?.Invoke(_socket.GetStream()) ?? _socket.GetStream();
        _input = new BufferedStream(_output);
    }

    /// <summary>A command that may have any bytes, and any length.</summary>
    public static string Resp(params string[] parts) => $"*{parts.Length}{string.Concat(parts.Select(part => $"\r\n${part.Length}\r\n{part}"))}";

    public string Ask(string command) => Pipeline(command)[0];

    /// <summary>Sends all commands before it reads.</summary>
    public string[] Pipeline(params string[] commands)
    {
        Send(commands);
        return [.. commands.Select(_ => Read())];
    }

    public void Send(params IEnumerable<string> commands) =>
        _output.Write(Encoding.Latin1.GetBytes(string.Join("\r\n", commands) + "\r\n"));

    public void EndSending() => _socket.Client.Shutdown(SocketShutdown.Send);

    public string ReadLine()
    {
        var bytes = new List<byte>();
        while (_input.ReadByte() is not '\n' and var next)
            bytes.Add(next >= 0 ? (byte)next : throw new EndOfStreamException());
        return Encoding.Latin1.GetString([.. bytes])[..^1];
    }

    public string Read()
    {
        string line = ReadLine();
        if (line[0] is not ('$' or '*' or '%' or '>' or '~') || int.Parse(line[1..], CultureInfo.InvariantCulture) is not (>= 0 and var count))
            return line;
        if (line[0] != '$')
            return string.Join(' ', Enumerable.Range(0, line[0] == '%' ? 2 * count : count).Select(_ => Read()).Prepend(line));
        var value = new byte[count + 2];
        _input.ReadExactly(value);
        return "$" + Encoding.Latin1.GetString(value, 0, count);
    }

    public void Dispose()
    {
        _input.Dispose();
        _output.Dispose();
        _socket.Dispose();
    }
}

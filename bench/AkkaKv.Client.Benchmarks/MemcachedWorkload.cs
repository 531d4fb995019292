using System.Net;
using System.Net.Sockets;
using System.Text;

namespace AkkaKv.Client.Benchmarks;

/// <summary>The commands of memcached's text protocol, on 48 connections without pipelines. A wrong reply ends the process.</summary>
internal sealed class MemcachedWorkload(int seed, int[] ports) : IWorkload
{
    private const int Callers = 48;
    private const int LargeKeys = 200;
    private const int LargeBytes = 64 << 10;
    private const int ManyKeys = 10;

    private readonly Inputs _inputs = new(seed);
    private readonly Connection[] _connections = [.. Enumerable.Range(0, Callers).Select(at => new Connection(ports[at % ports.Length]))];
    private readonly Dictionary<string, Exchange[]> _exchanges = [];

    public void Dispose() => Array.ForEach(_connections, static connection => connection.Dispose());

    /// <summary>Runs a command for a number of milliseconds.</summary>
    public async Task<object> RunAsync(string command, int number)
    {
        foreach (string fill in _exchanges.Count == 0 ? ["set", "set-64-KiB", "reset-counter", "reset-log"] : Array.Empty<string>())
        {
            foreach (Exchange[] some in ExchangesOf(fill).Distinct().Chunk(Callers))
                await Task.WhenAll(some.Select((exchange, caller) => _connections[caller].AskAsync(exchange)));
        }

        Exchange[] exchanges = ExchangesOf(command);
        Func<int, int, Task> call = command switch
        {
            // Each connection has its own key, so that no other one changes it between the two commands.
            "gets-cas" => (caller, _) => SwapAsync(_connections[caller], exchanges[caller]),
            "set-delete" => (caller, _) => _connections[caller].AskAsync(exchanges[caller]),
            _ => (caller, key) => _connections[caller].AskAsync(exchanges[key]),
        };
        return new { rate = await _inputs.RateAsync(Callers, number, call) };
    }

    private static async Task SwapAsync(Connection connection, Exchange gets)
    {
        string[] lines = Encoding.ASCII.GetString((await connection.AskAsync(gets)).Span).Split("\r\n");
        string[] head = lines[0].Split(' ');
        await connection.AskAsync(new($"cas {head[1]} 0 0 {head[3]} {head[4]}\r\n{lines[1]}", "STORED", ""));
    }

    private Exchange[] ExchangesOf(string command)
    {
        if (_exchanges.TryGetValue(command, out Exchange[]? known))
            return known;
        bool isLarge = command.EndsWith("-64-KiB", StringComparison.Ordinal);
        string value = Encoding.ASCII.GetString(_inputs.ValueOf(isLarge ? LargeBytes : 100));
        Exchange[] different = [.. Enumerable.Range(0, isLarge ? LargeKeys : Inputs.Keys).Select(key => ExchangeOf(command, key, value))];
        return _exchanges[command] = [.. Enumerable.Range(0, Inputs.Keys).Select(key => different[key % different.Length])];
    }

    private Exchange ExchangeOf(string command, int key, string value)
    {
        (string name, string data) = (_inputs.Names[key], $"{value.Length}\r\n{value}");
        IEnumerable<string> many = Enumerable.Range(key, ManyKeys).Select(one => _inputs.Names[one % Inputs.Keys]);
        return command switch
        {
            "set" or "replace" => new($"{command} {name} 0 0 {data}", "STORED", ""),
            "get" => new($"get {name}", "VALUE", "END"),
            "gets-cas" => new($"gets {name}", "VALUE", "END"),
            "get-10-keys" => new($"get {string.Join(' ', many)}", "VALUE", "END"),
            "set-64-KiB" => new($"set large:{name} 0 0 {data}", "STORED", ""),
            "get-64-KiB" => new($"get large:{name}", "VALUE", "END"),
            "set-delete" => new($"set brief:{name} 0 0 {data}\r\ndelete brief:{name}", "STORED", "DELETED"),
            "reset-counter" => new($"set counter:{name} 0 0 1\r\n0", "STORED", ""),
            "incr" => new($"incr counter:{name} 1", "", ""),
            "reset-log" => new($"set log:{name} 0 0 {data}", "STORED", ""),
            "append" => new($"append log:{name} 0 0 1\r\n{value[0]}", "STORED", ""),
            "touch" => new($"touch {name} 3600", "TOUCHED", ""),
            "gat" => new($"gat 3600 {name}", "VALUE", "END"),
            "ms" => new($"ms {name} {data}", "HD", ""),
            "mg" => new($"mg {name} v", "VA", value),
            _ => throw new ArgumentException($"There is no command {command}.", nameof(command)),
        };
    }

    /// <summary>A request, the start of its reply, and the end of the reply's last line. An empty start is any digit.</summary>
    private sealed class Exchange(string request, string start, string end)
    {
        private readonly byte[] _start = Encoding.ASCII.GetBytes(start);
        private readonly byte[] _end = Encoding.ASCII.GetBytes($"{end}\r\n");

        public byte[] Request { get; } = Encoding.ASCII.GetBytes($"{request}\r\n");

        public bool IsWhole(ReadOnlySpan<byte> reply) =>
            reply.IsEmpty || !(_start is [] ? char.IsAsciiDigit((char)reply[0]) : reply.StartsWith(_start))
                ? throw new IOException($"The measurement is void: the reply is '{Encoding.ASCII.GetString(reply)}'.")
                : reply.EndsWith(_end);
    }

    private sealed class Connection : IDisposable
    {
        private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        private readonly byte[] _buffer = new byte[2 * LargeBytes];

        public Connection(int port) => _socket.Connect(IPAddress.Loopback, port);

        public void Dispose() => _socket.Dispose();

        /// <returns>The reply, which is valid until the next request.</returns>
        public async Task<ReadOnlyMemory<byte>> AskAsync(Exchange exchange)
        {
            await _socket.SendAsync(exchange.Request.AsMemory());
            for (int length = 0; ;)
            {
                int read = await _socket.ReceiveAsync(_buffer.AsMemory(length));
                if (exchange.IsWhole(read == 0 ? [] : _buffer.AsSpan(0, length += read)))
                    return _buffer.AsMemory(0, length);
            }
        }
    }
}

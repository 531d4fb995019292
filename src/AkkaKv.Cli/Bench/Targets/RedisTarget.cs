using System.Buffers.Text;
using System.Globalization;
using System.Text;
using AkkaKv.Api;

namespace AkkaKv.Cli.Bench.Targets;

/// <summary>
/// Redis over RESP2. A write is SET and WAIT in one send, and counts when WAIT reports enough replicas: W − 1 of them,
/// 1 by default. With <c>--w 1</c> it is SET alone. With <c>--wait-aof</c> WAITAOF takes the place of WAIT.
/// </summary>
internal sealed class RedisTarget(BenchOptions options) : IBenchTarget
{
    private const int LoginReplyBytesMax = 1024;

    public IBenchSession Open(Uri endpoint) => new Session(options);

    /// <summary>One WAIT covers all writes of a pipeline.</summary>
    public IBenchSession? OpenLeading() => options.Pipeline > 1 ? new Session(options with { W = 1, WaitsForSyncs = false }) : null;

    public void LogIn(Stream connection)
    {
        if (options.Security.Credentials is not { Secret: var token })
            return;
        connection.Write(Encoding.ASCII.GetBytes($"*2\r\n$4\r\nAUTH\r\n${token.Length}\r\n{token}\r\n").AsSpan());
        Span<byte> reply = stackalloc byte[LoginReplyBytesMax];
        int length = 0;
        while (length < reply.Length && !reply[..length].EndsWith("\r\n"u8))
            length += connection.ReadAtLeast(reply[length..], 1);
        ThrowIfDenied(reply[..length]);
        if (reply[0] != '+')
            throw new IOException("AUTH failed.");
    }

    private static void ThrowIfDenied(ReadOnlySpan<byte> reply)
    {
        if (reply.StartsWith("-NOAUTH"u8) || reply.StartsWith("-WRONGPASS"u8))
            throw new AkkaKvException(new KvError(KvErrorCode.Unauthenticated, "The target redis needs a valid --token-file or --cert."));
        if (reply.StartsWith("-NOPERM"u8))
            throw new AkkaKvException(new KvError(KvErrorCode.Forbidden, "The user may not read or write the keys of database 0."));
    }

    private sealed class Session : IBenchSession
    {
        private readonly RequestTemplate _read;
        private readonly RequestTemplate _write;
        private readonly int _replicas;
        private readonly bool _waitsForSyncs;
        private readonly char _success;

        public Session(BenchOptions options)
        {
            (_replicas, _waitsForSyncs) = (Math.Max(0, (options.W ?? 2) - 1), options.WaitsForSyncs);
            byte[] value = BenchKey.Value(options.ValueBytes, options.Seed);
            string keyHead = $"${BenchKey.Length}\r\n";
            _read = new RequestTemplate($"*2\r\n$3\r\nGET\r\n{keyHead}", BenchKey.Length, "\r\n"u8.ToArray());
            string wait = _waitsForSyncs ? $"*4\r\n$7\r\nWAITAOF\r\n{Bulk(1)}{Bulk(_replicas)}{Bulk(options.WaitMillis)}"
                : _replicas == 0 ? ""
                : $"*3\r\n$4\r\nWAIT\r\n{Bulk(_replicas)}{Bulk(options.WaitMillis)}";
            (byte[] valueHead, byte[] end) = (Encoding.ASCII.GetBytes($"\r\n${value.Length}\r\n"), Encoding.ASCII.GetBytes("\r\n" + wait));

            // Each type has its own keys.
            string typedHead = $"${BenchKey.Length + 1}\r\n{options.Write[0]}";
            _write = options.Write switch
            {
                "incr" => new($"*2\r\n$4\r\nINCR\r\n{typedHead}", BenchKey.Length, end),
                "hset" => new($"*4\r\n$4\r\nHSET\r\n{typedHead}", BenchKey.Length, "\r\n$1\r\nf"u8.ToArray(), valueHead, value, end),
                _ => new($"*3\r\n$3\r\nSET\r\n{keyHead}", BenchKey.Length, valueHead, value, end),
            };
            _success = options.Write == "set" ? '+' : ':';
        }

        public ReadOnlyMemory<byte> Request(OperationKind kind, int key) => (kind == OperationKind.Read ? _read : _write).With(key);

        public Verdict Read(OperationKind kind, ReadOnlySpan<byte> received)
        {
            ThrowIfDenied(received);
            return kind == OperationKind.Read ? ReadValue(received) : ReadWritten(received);
        }

        private static string Bulk(int number)
        {
            string text = number.ToString(CultureInfo.InvariantCulture);
            return $"${text.Length}\r\n{text}\r\n";
        }

        private static Verdict ReadValue(ReadOnlySpan<byte> received)
        {
            int line = received.IndexOf("\r\n"u8);
            if (line < 0)
                return default;
            if (received[0] == '-')
                return new Verdict(Finding.Failed, line + 2, "redis error");
            if (received[0] != '$' || !Utf8Parser.TryParse(received[1..line], out int length, out _))
                throw new FormatException("not a RESP bulk string");
            if (length < 0)
                return new Verdict(Finding.Missed, line + 2);
            int end = line + 2 + length + 2;
            return received.Length < end ? default : new Verdict(Finding.Found, end);
        }

        private Verdict ReadWritten(ReadOnlySpan<byte> received)
        {
            int set = received.IndexOf("\r\n"u8);
            if (set < 0)
                return default;
            if (_waitsForSyncs)
                return ReadSynced(received, at: set + 2);
            if (_replicas == 0)
                return received[0] == _success ? new(Finding.Written, set + 2) : new(Finding.Failed, set + 2, "redis error");
            var rest = received[(set + 2)..];
            int wait = rest.IndexOf("\r\n"u8);
            if (wait < 0)
                return default;
            int consumed = set + 2 + wait + 2;
            if (received[0] != _success || rest[0] != ':' || !Utf8Parser.TryParse(rest[1..wait], out int replicas, out _))
                return new Verdict(Finding.Failed, consumed, "redis error");
            return replicas >= _replicas
                ? new Verdict(Finding.Written, consumed)
                : new Verdict(Finding.Failed, consumed, "too few replicas");
        }

        // WAITAOF replies with two numbers: 1 if the primary has synced, and the replicas that have.
        private Verdict ReadSynced(ReadOnlySpan<byte> received, int at)
        {
            bool isReply = received[at..].StartsWith("*2\r\n"u8);
            Span<int> numbers = stackalloc int[isReply ? 3 : 1];
            foreach (ref int number in numbers)
            {
                int line = received[at..].IndexOf("\r\n"u8);
                if (line < 0)
                    return default;
                isReply &= line > 0 && Utf8Parser.TryParse(received.Slice(at + 1, line - 1), out number, out _);
                at += line + 2;
            }

            return !isReply || received[0] != _success ? new Verdict(Finding.Failed, at, "redis error")
                : numbers[1] < 1 || numbers[2] < _replicas ? new Verdict(Finding.Failed, at, "too few syncs")
                : new Verdict(Finding.Written, at);
        }
    }
}

using System.Buffers.Text;
using System.Text;

namespace AkkaKv.Cli.Bench.Targets;

/// <summary>The text protocol of memcached: set and get.</summary>
internal sealed class MemcachedTarget(BenchOptions options) : IBenchTarget
{
    public IBenchSession Open(Uri endpoint) => new Session(BenchKey.Value(options.ValueBytes, options.Seed));

    private sealed class Session(byte[] value) : IBenchSession
    {
        private readonly RequestTemplate _read = new("get ", BenchKey.Length, "\r\n"u8.ToArray());
        private readonly RequestTemplate _write =
            new("set ", BenchKey.Length, Encoding.ASCII.GetBytes($" 0 0 {value.Length}\r\n"), value, "\r\n"u8.ToArray());

        public ReadOnlyMemory<byte> Request(OperationKind kind, int key) => (kind == OperationKind.Read ? _read : _write).With(key);

        public Verdict Read(OperationKind kind, ReadOnlySpan<byte> received)
        {
            ReadOnlySpan<byte> line = received[..(received.IndexOf((byte)'\n') + 1)];
            if (line.IsEmpty)
                return default;
            if (line.SequenceEqual(kind == OperationKind.Read ? "END\r\n"u8 : "STORED\r\n"u8))
                return new Verdict(kind == OperationKind.Read ? Finding.Missed : Finding.Written, line.Length);
            if (!line.StartsWith("VALUE "u8))
                return new Verdict(Finding.Failed, line.Length, "memcached error");
            if (!Utf8Parser.TryParse(line[(line.LastIndexOf((byte)' ') + 1)..], out uint length, out _))
                throw new FormatException("a value without a length");
            long end = line.Length + length + "\r\nEND\r\n".Length;
            return received.Length < end ? default : new Verdict(Finding.Found, (int)end);
        }
    }
}

namespace AkkaKv.Cli.Bench.Targets;

/// <summary>etcd through gRPC, as its own clients use it. Reads are linearizable unless asked otherwise.</summary>
internal sealed class EtcdGrpcTarget(BenchOptions options) : IBenchTarget
{
    // The tags of the fields in etcd's rpc.proto. Both requests begin with the key, and both responses with a header.
    private const byte KeyTag = 0x0a;
    private const byte ValueTag = 0x12;
    private const byte SerializableTag = 0x38;
    private const byte HeaderTag = 0x0a;
    private const byte EntriesTag = 0x12;
    private const int KeyAt = 2;

    public IBenchSession Open(Uri endpoint) => new Session(endpoint, options);

    private sealed class Session(Uri endpoint, BenchOptions options) : IBenchSession
    {
        private readonly GrpcCalls _calls = new(endpoint.Authority);
        private readonly byte[] _range = MessageOf(options.Serializable ? [SerializableTag, 1] : []);
        private readonly byte[] _put =
            MessageOf([ValueTag, .. GrpcCalls.VarintOf(options.ValueBytes), .. BenchKey.Value(options.ValueBytes, options.Seed)]);

        public ReadOnlyMemory<byte> Request(OperationKind kind, int key)
        {
            byte[] message = kind == OperationKind.Read ? _range : _put;
            BenchKey.Write(message.AsSpan(KeyAt), key);
            return _calls.Call(kind == OperationKind.Read ? "/etcdserverpb.KV/Range" : "/etcdserverpb.KV/Put", message);
        }

        public Verdict Read(OperationKind kind, ReadOnlySpan<byte> received)
        {
            if (!_calls.TryRead(received))
                return default;

            // The header has four numbers, so its length is one byte.
            if (_calls.Response is not [HeaderTag, var headerBytes, .. var rest] || rest.Length < headerBytes)
                return new Verdict(Finding.Failed, received.Length, "grpc error", _calls.IsClosed);
            var finding = kind == OperationKind.Write ? Finding.Written
                : rest[headerBytes..] is [EntriesTag, ..] ? Finding.Found
                : Finding.Missed;
            return new Verdict(finding, received.Length, null, _calls.IsClosed);
        }

        private static byte[] MessageOf(byte[] afterKey) => [KeyTag, BenchKey.Length, .. new byte[BenchKey.Length], .. afterKey];
    }
}

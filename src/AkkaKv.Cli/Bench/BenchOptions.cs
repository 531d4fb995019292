using System.Text.Json.Serialization;

namespace AkkaKv.Cli.Bench;

/// <summary>The options of a measurement.</summary>
internal sealed record BenchOptions
{
    public required string Target { get; init; }

    public required IReadOnlyList<Uri> Endpoints { get; init; }

    [JsonIgnore]
    public BenchSecurity Security { get; init; } = new(null, new());

    public string Bucket { get; init; } = "bench";

    /// <summary>Connections, each with one pipeline at a time.</summary>
    public int Connections { get; init; } = 32;

    /// <summary>The operations that a connection sends together.</summary>
    public int Pipeline { get; init; } = 1;

    /// <summary>Operations a second of all connections; null for as many as possible.</summary>
    public int? Rate { get; init; }

    /// <summary>Threads for the connections. One is enough for tens of thousands of operations a second.</summary>
    public int Threads { get; init; } = 1;

    public TimeSpan Duration { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Ends the measurement after this many operations, failed ones included; null for no limit.</summary>
    public int? Operations { get; init; }

    public TimeSpan Warmup { get; init; } = TimeSpan.FromSeconds(2);

    public int ValueBytes { get; init; } = 1024;

    /// <summary>From 0 (writes only) to 1 (reads only).</summary>
    public double ReadShare { get; init; } = 0.5;

    public int Keys { get; init; } = 10_000;

    public string Distribution { get; init; } = "uniform";

    public double Theta { get; init; } = 0.99;

    public int? R { get; init; }

    public int? W { get; init; }

    public ulong Seed { get; init; } = 1;

    public bool Preload { get; init; } = true;

    /// <summary>The preload ends after this time without an acknowledgement.</summary>
    public TimeSpan PreloadPatience { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>etcd only: reads that may be stale, from the node's own state.</summary>
    public bool Serializable { get; init; }

    /// <summary>etcd only: gRPC in place of the JSON gateway.</summary>
    public bool UsesGrpc { get; init; }

    /// <summary>redis only: WAITAOF in place of WAIT, so the primary and the replicas have synced a write.</summary>
    public bool WaitsForSyncs { get; init; }

    /// <summary>redis only: the timeout of WAIT.</summary>
    public int WaitMillis { get; init; } = 1000;

    /// <summary>redis only: the command of a write, which is set, incr or hset.</summary>
    public string Write { get; init; } = "set";

    /// <summary>A write first reads its key, and both count as one operation, as in workload F of YCSB.</summary>
    public bool ReadBeforeWrite { get; init; }

    /// <summary>An operation fails after this time without a response, and its connection is replaced.</summary>
    public TimeSpan OperationTimeout { get; init; } = TimeSpan.FromSeconds(5);
}

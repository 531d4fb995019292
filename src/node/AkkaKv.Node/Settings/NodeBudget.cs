using System.Globalization;

namespace AkkaKv.Node.Settings;

/// <summary>
/// The limits of a node, derived from its process: shares of the memory and of the open files. On a large machine they are constants
/// that suit one node, because more requests would only wait.
/// </summary>
/// <remarks>
/// The shares of requests add up to less than half of the memory. The store and its reserve get three quarters of the rest. The last
/// quarter is for objects that the node reads and merges for its peers, and for what the garbage collector has not freed yet.
/// </remarks>
/// <param name="MemoryBytes">The memory that the garbage collector may use; it follows the cgroup of the process.</param>
/// <param name="Files">The limit of the process on open files and sockets.</param>
internal sealed record NodeBudget(long MemoryBytes, long Files)
{
    /// <summary>The text of a setting whose value is derived from the budget.</summary>
    public const string Auto = "auto";

    /// <summary>The fewest open files with which a server runs.</summary>
    public const int FilesMin = 192;

    /// <summary>The automatic limit of a value on the smallest node.</summary>
    internal const int ValueBytesMin = 1 << 20;

    private const int FilesOfIdleNode = 112;
    private const long BytesOfIdleNode = 16 << 20;

    // Two for each assembly that the server could load into memory instead.
    private const int FilesOfAssemblies = 208;

    /// <summary>The budget of this process.</summary>
    public static NodeBudget OfProcess { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, HostSystem.OpenFilesMax());

    /// <summary>The settings whose automatic values follow from the memory.</summary>
    public static IReadOnlyList<string> MemorySettings { get; } =
        ["Limits:RequestsInFlightMax", "Limits:RequestBytesInFlightMax", "Limits:ResponseBytesInFlightMax", "Store:MemoryBytesMax"];

    /// <summary>Bytes of request bodies.</summary>
    public long RequestBytes => Math.Min(64L << 20, MemoryBytes / 16);

    /// <summary>Bytes of responses.</summary>
    public long ResponseBytes => Math.Min(256L << 20, MemoryBytes / 8);

    /// <summary>Bytes that wait for the disk.</summary>
    public long StoreBytes => Math.Min(64L << 20, MemoryBytes / 12);

    /// <summary>Bytes that wait for one peer. All peers together have three times as many.</summary>
    public long PeerBytes => Math.Min(128L << 20, MemoryBytes / 24);

    /// <summary>Bytes of the index, and of the objects of a memory store.</summary>
    public long DataBytes =>
        Math.Max(MemoryBytes / 8, (MemoryBytes - RequestBytes - ResponseBytes - StoreBytes - (3 * PeerBytes) - BytesOfIdleNode) / 5 * 3);

    /// <summary>Bytes of decoded pages of large collections, and of their changes that are not in pages yet.</summary>
    internal long PageBytes => Math.Min(512L << 20, MemoryBytes / 8);

    /// <summary>Further bytes of one event loop for edited strings: two of the largest bitmaps, which need a node of 1 GiB.</summary>
    internal long StringBytesOf(int loops) => MemoryBytes < 1L << 30 ? 0 : Math.Min(256L << 20, MemoryBytes / 4 / loops);

    /// <summary>Bytes of hints that a database keeps. The node has them all in memory as well.</summary>
    public long DatabaseHintBytes => Math.Min(1L << 30, MemoryBytes / 16);

    /// <summary>
    /// All concurrent values of one key together. A write and a read hold several copies: of the store, for the peers, and the merge.
    /// </summary>
    public int ObjectBytes => (int)Math.Min(48L << 20, MemoryBytes / 64);

    /// <summary>Concurrent requests of clients. Each may hold some small objects that are not counted separately.</summary>
    public int Requests => (int)Math.Clamp(MemoryBytes / (256 << 10), 16, 1024);

    /// <summary>The highest descriptor of a client's connection. Those above are for operators, peers and the store.</summary>
    public int ClientDescriptorMax => (int)Math.Min(int.MaxValue, Files - Reserve);

    /// <summary>Clients' connections. The buffers of a stalled one take up to 128 KiB.</summary>
    public int Connections => (int)Math.Clamp(
        Files - Reserve - FilesOfIdleNode - (IsShortOfFiles ? 0 : FilesOfAssemblies),
        16,
        IsShortOfFiles ? 128 : Math.Clamp(MemoryBytes / (256 << 10), 1024, 10_000));

    /// <summary>The most event loops that may poll sockets themselves. Each takes two descriptors.</summary>
    public long PollingLoopsMax => Files / 32;

    /// <summary>The runtime would use half of the files for assemblies, so the server loads these into memory.</summary>
    public bool IsShortOfFiles => Files < 512;

    /// <summary>Connections that peers have opened.</summary>
    public int PeerConnections => (int)Math.Clamp(Files / 8, 32, 1024);

    /// <summary>Connections that other actor systems have opened to a server: one for each member and cluster client.</summary>
    public int AkkaConnections => (int)Math.Clamp(Files / 16, 16, 4096);

    /// <summary>Connections without a completed handshake, at the peer port and again at the port of Akka.Remote.</summary>
    public int Handshakes => (int)Math.Clamp(Files / 32, 8, 256);

    /// <summary>The reason why the node cannot run; null when it can.</summary>
    public string? Refusal => Files >= FilesMin
        ? null
        : $"A node needs at least {FilesMin} open files; this process may have {Files}. Raise the "
            + "limit: ulimit -n, LimitNOFILE of systemd, or --ulimit nofile of the container.";

    // For operators, for the handshakes of both ports, and for new files of the store, all at once.
    private long Reserve => Math.Clamp(Files / 8, 48, 1024);

    /// <summary>The largest value that the other settings leave room for. It is a power of two, so that similar nodes agree.</summary>
    internal int ValueBytesWithin(IReadOnlyDictionary<string, SettingValue> values)
    {
        long bytes = Math.Min(Math.Min(RequestBytes, NumberOf("Limits:RequestBytesInFlightMax")) / 4, NumberOf("Store:SegmentBytes") / 2);
        return 1 << (int)long.Log2(Math.Max(bytes, ValueBytesMin));

        long NumberOf(string name) => long.TryParse(values[name].Text, CultureInfo.InvariantCulture, out long set) ? set : long.MaxValue;
    }

    /// <summary>The value of a setting that is <see cref="Auto"/>.</summary>
    public long Of(string setting) => setting switch
    {
        "Limits:RequestsInFlightMax" => Requests,
        "Limits:RequestBytesInFlightMax" => RequestBytes,
        "Limits:ResponseBytesInFlightMax" => ResponseBytes,
        "Store:MemoryBytesMax" => DataBytes,
        "Limits:ConnectionsMax" => Connections,
        _ => throw new ArgumentException($"The budget decides no setting {setting}.", nameof(setting)),
    };

    /// <summary>The budget and the limits that follow from it, for the log.</summary>
    public string TextOf(LimitsOptions limits) => string.Create(
        CultureInfo.InvariantCulture,
        $"Budget: {MemoryBytes >> 20} MiB of memory and {Files} open files. The node's limits are "
        + $"{limits.RequestBytesInFlightMax >> 20} MiB of request bodies, {limits.ResponseBytesInFlightMax >> 20} MiB of responses, "
        + $"{limits.RequestsInFlightMax} requests and {limits.ConnectionsMax} connections with descriptors up to "
        + $"{ClientDescriptorMax}. Further requests are refused as busy.");
}

using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Api.Structures;
using AkkaKv.Client.Http;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;

namespace AkkaKv.Client;

/// <summary>
/// Uses a cluster over HTTP. Create one client and share it: it is safe for concurrent use and keeps its connections.
/// </summary>
/// <remarks>
/// Calls start at a key's owners in turn. A request that could not be sent goes to the next endpoint; a request that was
/// sent is repeated only if it cannot take effect twice (see <see cref="AkkaKvClientOptions.RetryIndeterminate"/>).
/// Refused requests and unreachable clusters do not throw: the result has the error.
/// </remarks>
public sealed partial class AkkaKvClient : IAkkaKvClient, IKeyScanner, IDisposable
{
    private static readonly HttpStatusCode[] WriteAnswers = [HttpStatusCode.NoContent, HttpStatusCode.OK, HttpStatusCode.Created];
    private static readonly HttpStatusCode[] StrongAnswers = [HttpStatusCode.OK, HttpStatusCode.PreconditionFailed];

    private readonly AkkaKvClientOptions _options;
    private readonly TimeProvider _time;
    private readonly RequestSender _sender;
    private readonly CallCombiner<EntryKey, EntrySnapshot> _gets;
    private readonly CallCombiner<BatchPut, WriteReceipt> _puts;
    private readonly CallCombiner<BatchPut, WriteReceipt> _updates;
    private readonly CallCombiner<BatchDelete, WriteReceipt> _deletes;
    private uint _watchMoves;

    /// <summary>Makes a client; opens no connection yet.</summary>
    /// <param name="options">Endpoints and limits.</param>
    /// <param name="time">The clock for deadlines and pauses: <see cref="TimeProvider.System"/> outside tests.</param>
    /// <param name="random">Draws the jitter of the pauses; used under a lock.</param>
    /// <exception cref="ArgumentException">An option is out of range, or a file is missing or invalid; the message names it.</exception>
    public AkkaKvClient(AkkaKvClientOptions options, TimeProvider time, Random random)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(time);
        ArgumentNullException.ThrowIfNull(random);
        options.Check();
        _options = options;
        _time = time;
        _sender = new RequestSender(options, time, random);
        _gets = new(_sender, options, time, GetOperation());
        _puts = new(_sender, options, time, PutOperation());
        _updates = new(_sender, options, time, UpdateOperation());
        _deletes = new(_sender, options, time, DeleteOperation());
        Admin = new AdminOverHttp(_sender, options.AttemptTimeout, time);
        Diagnostics = new DiagnosticsOverHttp(_sender.SendAsync, options.AttemptTimeout);
        Buckets = new BucketsOverHttp(_sender, time, PathErrorOf);
        Access = new AccessClient(_sender, time);
        Ids = new IdsOverHttp(_sender, options.AttemptTimeout);
    }

    /// <inheritdoc/>
    public KvLimits Limits => _options.Limits;

    TimeProvider IKeyValueStore.Clock => _time;

    /// <summary>Changes of the cluster's members.</summary>
    public IClusterAdmin Admin { get; }

    /// <summary>Health, report, ring and repair of the next endpoint in turn; each response comes from one node.</summary>
    public INodeDiagnostics Diagnostics { get; }

    /// <summary>Users, roles, tokens and revocations.</summary>
    public AccessClient Access { get; }

    /// <inheritdoc/>
    public IBucketAdmin Buckets { get; }

    /// <summary>Unique ids from the next endpoint in turn.</summary>
    public IIdService Ids { get; }

    /// <summary>Attempts beyond the first, over all calls of this client so far.</summary>
    public long Retries => _sender.Retries;

    /// <summary>Makes a client with the system's clock and the defaults.</summary>
    /// <param name="endpoints">The nodes' URLs; without any, the three default ports on this machine.</param>
    public static AkkaKvClient Connect(params Uri[] endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var options = endpoints.Length == 0 ? new AkkaKvClientOptions() : new AkkaKvClientOptions { Endpoints = endpoints };
        return new AkkaKvClient(options, TimeProvider.System, new Random());
    }

    /// <summary>Health, report, ring and repair of one node: each call is sent once, to this node only.</summary>
    /// <param name="endpoint">The node's URL; need not be one of the client's endpoints.</param>
    public INodeDiagnostics DiagnosticsOf(Uri endpoint) => DiagnosticsOf(endpoint, _options.AttemptTimeout);

    /// <inheritdoc/>
    /// <remarks>The client itself repeats a request with an id, and one that only concerns locks, after an unknown outcome.</remarks>
    public async ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongRequest request, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(request?.Bucket, nameof(request));
        var options = new RequestOptions(Timeout: request.Timeout);
        bool mayRepeat = request.Id is not null || request.IsOfLocks;
        string target = "/strong" + RequestPath.QueryOf(options);
        var wait = new TimeSpan(Math.Clamp(request.WaitTime.Ticks, 0, StrongStep.WaiterLeaseMax.Ticks));
        var shape = new CallShape(HttpMethod.Post, target, request.IsRead, StrongAnswers, AttemptTimeout(options) + wait, mayRepeat)
        {
            Bucket = request.Bucket,
            Body = StrongRequestBody.Write(request, _time.GetUtcNow()),
            ContentType = "application/json",
            WrittenAt = request.Steps is [var only] ? only.WrittenAt : null,
            KeyHash = KeyRouting.HashOf(request),
            IsLongPoll = wait > TimeSpan.Zero,
            MayHedge = (request.IsRead && wait == TimeSpan.Zero) || request.Steps is [{ Kind: StepKind.Renew or StepKind.Release }],
        };

        // A later repetition could find its id forgotten, and run again.
        TimeSpan longest = request.Id is null ? _options.Deadline : StrongRequest.IdLifetime / 2;
        var deadline = new Deadline((longest < _options.Deadline ? longest : _options.Deadline) + wait, _time);
        Attempt attempt = await _sender.SendAsync(shape, deadline, cancellationToken).ConfigureAwait(false);
        return AnswerReader.Read(attempt, received => StrongResultBody.Read(received.Body.Span, request.Steps.Count), request.IsRead);
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<WriteReceipt>> PutAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        ArgumentNullException.ThrowIfNull(put);
        if ((RefusalOf(put) ?? OrderErrors.RefusalOf(options)) is { } refusal)
            return refusal;
        CallCombiner<BatchPut, WriteReceipt> calls = put.ContentType == ContentTypes.Update ? _updates : _puts;
        return await calls.SendAsync(key, new BatchPut(key, put), options, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Writes with <see cref="WriteOrder.Replace"/>, and with the context of a read in case the write cannot be ordered. With
    /// <see cref="AkkaKvClientOptions.RetryIndeterminate"/>, it repeats both after an unknown outcome, so the value may be written twice.
    /// </summary>
    /// <remarks>Without an order, the first write may have reached only a node that the second read misses, and stay a sibling.</remarks>
    public async ValueTask<KvResult<WriteReceipt>> ReplaceAsync(
        EntryKey key, PutRequest put, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        ArgumentNullException.ThrowIfNull(put);
        if (RefusalOf(put) is { } refusal)
            return refusal;
        if (StrongNames.IsStrong(key.Bucket))
            return await PutAsync(key, put with { Context = null }, options, cancellationToken).ConfigureAwait(false);
        var deadline = _sender.NewDeadline();
        KvError? unknown = null;
        for (int round = 1; ; round++)
        {
            var read = await _sender.SendAsync(ReadShape(HttpMethod.Head, key, options), deadline, cancellationToken).ConfigureAwait(false);
            if (!AnswerReader.Read(read, KvReader.Head).TryGetValue(out EntrySummary? head, out KvError? unread))
                return unknown ?? unread;
            var shape = PutShape(key, put with { Context = head.Context }, options, repeat: false) with { Order = WriteOrder.Replace };
            var written = await _sender.SendAsync(shape, deadline, cancellationToken).ConfigureAwait(false);
            if (written.Error is { } failed && unknown is not null)
                written = written with { Error = failed with { Outcome = KvOutcome.Indeterminate } };
            bool isUnknown = written.Error is { Outcome: KvOutcome.Indeterminate };
            if (!isUnknown || !_options.RetryIndeterminate || !Update.MayRepeat(put) || round >= _options.AttemptsMax)
                return AnswerReader.Read(written, KvReader.Put);
            unknown = written.Error;
            if (!await _sender.PauseAsync(round, written.RetryAfter, deadline, cancellationToken).ConfigureAwait(false))
                return AnswerReader.Read(written, KvReader.Put);
            _sender.CountRetry();
        }
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<WriteReceipt>> DeleteAsync(
        EntryKey key, CausalContext? context = null, RequestOptions? options = null, CancellationToken cancellationToken = default)
    {
        Require(key);
        if (OrderErrors.RefusalOf(options) is { } refusal)
            return refusal;
        return await _deletes.SendAsync(key, new BatchDelete(key, context), options, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyEventPage>> PollEventsAsync(WatchQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        if (query.Wait < TimeSpan.Zero || query.Wait > WatchQuery.WaitMax)
            return WatchErrors.Wait(query.Wait);
        if (PathErrorOf(query.Bucket) is { } error)
            return error;
        string target = $"/watch/{Uri.EscapeDataString(query.Bucket ?? "")}" + RequestPath.QueryOf(
            RequestOptions.Default,
            $"{(query.IsExact ? "key" : "prefix")}={RequestPath.Encode(query.Prefix.Span)}",
            $"wait={RequestPath.Milliseconds(query.Wait)}",
            query.WithValues ? "values=true" : null,
            query.FromStart ? "from=start" : null,
            query.Cursor is null ? null : $"cursor={Uri.EscapeDataString(query.Cursor)}");

        // A node's first poll also waits until it has asked all members.
        var shape = new CallShape(HttpMethod.Get, target, IsRead: true, [HttpStatusCode.OK], query.Wait + (2 * _options.AttemptTimeout))
        {
            IsLongPoll = true,
            MayHedge = false,

            // A node remembers what it has sent to a watcher of a history, and leaves out the repetitions.
            Affinity = (uint)(query.Bucket ?? "").Sum(static letter => letter) + Volatile.Read(ref _watchMoves),
        };

        // When a node fails at the end of the wait, the next one needs all of it again.
        var deadline = new Deadline(_options.Deadline + (2 * shape.AttemptTimeout), _time);
        KvResult<KeyEventPage> page =
            AnswerReader.ReadJson(await _sender.SendAsync(shape, deadline, cancellationToken).ConfigureAwait(false), EventReader.Page);

        // The node may be the one that is cut off.
        if (page.ValueOrDefault is { Events: [], MissingNodes: not [] })
            Interlocked.Increment(ref _watchMoves);
        return page;
    }

    // These names would change the path instead of reaching the node's check.
    private static KvError? PathErrorOf(string? bucket) =>
        bucket switch { "" => RequestErrors.BucketLength(0), "." or ".." => RequestErrors.BucketStart(), _ => null };

    /// <inheritdoc/>
    public async ValueTask<KvResult<KeyPage>> ScanAsync(
        string? bucket = null, ulong cursor = 0, CancellationToken cancellationToken = default)
    {
        string target = $"/cluster/keys?cursor={cursor:x16}" + (bucket is null ? "" : "&bucket=" + Uri.EscapeDataString(bucket));
        var shape = new CallShape(HttpMethod.Get, target, IsRead: true, [HttpStatusCode.OK], _options.AttemptTimeout);
        return AnswerReader.ReadJson(await _sender.SendAsync(shape, cancellationToken).ConfigureAwait(false), ClusterReader.Keys);
    }

    /// <summary>The checkpoints of one node: each call is sent once, to this node only.</summary>
    /// <param name="endpoint">The node's URL; need not be one of the client's endpoints.</param>
    public ICheckpoints CheckpointsOf(Uri endpoint)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        return new CheckpointsOverHttp(_sender, endpoint, _options.Deadline);
    }

    /// <summary>Health, report, ring and repair of one node, with a timeout for each call.</summary>
    internal INodeDiagnostics DiagnosticsOf(Uri endpoint, TimeSpan attemptTimeout)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        return new DiagnosticsOverHttp(
            (shape, cancellationToken) => _sender.OnceAsync(endpoint, shape, _sender.NewDeadline(), cancellationToken), attemptTimeout);
    }

    /// <summary>The version on a node's welcome page; null if it does not respond, or if a program has its own page there.</summary>
    internal async Task<string?> VersionOfAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        CallShape shape = new(HttpMethod.Get, "/", IsRead: true, [HttpStatusCode.OK], _options.AttemptTimeout)
        {
            Accept = "application/json",
        };
        Attempt attempt = await _sender.OnceAsync(endpoint, shape, _sender.NewDeadline(), cancellationToken).ConfigureAwait(false);
        return AnswerReader.ReadJson(attempt, ClusterReader.Version).ValueOrDefault;
    }

    /// <summary>The cluster's id, which any user may read; null if a proxy withholds it.</summary>
    internal async Task<string?> ClusterIdAsync(CancellationToken cancellationToken)
    {
        Attempt attempt = await RoutingAsync(cancellationToken).ConfigureAwait(false);
        return attempt.Received is { Status: HttpStatusCode.NotFound or HttpStatusCode.Forbidden }
            ? null
            : AnswerReader.Read(attempt, _ => RingReader.IdentityOf(attempt)!).Value.ClusterId;
    }

    /// <summary>Replaces the password, the token or the token file. Calls that are refused with the old one use the new one.</summary>
    /// <param name="credentials">Null for none, or for the client's certificate.</param>
    public void UseCredentials(Credentials? credentials) => _sender.Use(credentials);

    /// <summary>Closes the connections. Running and later calls throw an <see cref="ObjectDisposedException"/>.</summary>
    public void Dispose() => _sender.Dispose();

    private static void Require(EntryKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(key.Bucket, nameof(key));
    }

    // The content type becomes a header, so a line break in it would add another header before the node could check it.
    private static KvError? RefusalOf(PutRequest put) => put.ContentType is { } type && type.AsSpan().ContainsAnyExceptInRange(' ', '~')
        ? RequestErrors.ContentType(type.Length, PutRequest.ContentTypeCharsMax)
        : null;

    // A write that runs twice could undo another one between the two.
    private bool RepeatsUnknown(EntryKey key) => _options.RetryIndeterminate && !StrongNames.IsStrong(key.Bucket);

    private CallShape DeleteShape(EntryKey key, CausalContext? context, RequestOptions options) => new CallShape(
        HttpMethod.Delete, RequestPath.Of(key, "", options), IsRead: false, WriteAnswers, AttemptTimeout(options), RepeatsUnknown(key))
    {
        Body = ReadOnlyMemory<byte>.Empty,
        Context = context?.ToString(),
        KeyHash = KeyRouting.HashOf(key),
        RequiredHeader = KvHeaders.Siblings,
    }.InOrder(key, options.Order);

    private CallShape PutShape(EntryKey key, PutRequest put, RequestOptions? options, bool repeat)
    {
        bool isExact = put.HasStoredExpiry || put.ExpiresAt == DateTimeOffset.MaxValue;
        string? ttl = put.ExpiresAt is { } moment && !isExact ? "ttl=" + RequestPath.Milliseconds(moment - _time.GetUtcNow()) : null;
        bool isUpdate = put.ContentType == ContentTypes.Update;
        string? lastWriteWins = put.LastWriteWins is { } wins && !isUpdate ? wins ? "lww=true" : "lww=false" : null;
        string target = RequestPath.Of(key, "", options ?? RequestOptions.Default, ttl, lastWriteWins);
        HttpMethod method = isUpdate ? HttpMethod.Post : HttpMethod.Put;
        return new CallShape(method, target, IsRead: false, WriteAnswers, AttemptTimeout(options), repeat)
        {
            Body = put.Value,
            ContentType = put.ContentType,
            Context = put.Context?.ToString(),
            ExpiresAt = isExact ? put.ExpiresAt : null,
            WrittenAt = put.WrittenAt,
            KeyHash = KeyRouting.HashOf(key),
            RequiredHeader = KvHeaders.Siblings,
        };
    }

    private TimeSpan AttemptTimeout(RequestOptions? options)
    {
        var asked = options?.Timeout is { } timeout ? timeout + TimeSpan.FromSeconds(1) : TimeSpan.Zero;
        return asked > _options.AttemptTimeout ? asked : _options.AttemptTimeout;
    }
}

using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Events;
using AkkaKv.Security;
using AkkaKv.Security.Access;
using AkkaKv.Security.Audit;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Node.Security;

/// <summary>A node's certificates, users and audit log, and the timers that keep them current.</summary>
internal sealed class NodeSecurity : IAsyncDisposable
{
    private const string NotLoaded = "The node has not loaded the cluster's users, so clients cannot log in.";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan StaleTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromHours(1);

    private readonly SecurityPlan _plan;
    private readonly TimeProvider _clock;
    private readonly RepetitionLimiter _refusals;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, long> _warnedAt = new(StringComparer.Ordinal);
    private readonly List<NodeEvent> _beforeStart = [];
    private Action<NodeEvent> _log;
    private Task _running = Task.CompletedTask;
    private volatile string? _staleWarning;
    private volatile string? _fileWarning;

    /// <param name="store">The node's API. It may refuse requests until the node runs.</param>
    internal NodeSecurity(SecurityPlan plan, IAkkaKvNode store, TimeProvider clock)
    {
        (_plan, _clock, _log) = (plan, clock, _beforeStart.Add);
        Certificates = plan.Certificates is { } files ? new NodeCertificates(WithLog(files), clock) : null;
        _refusals = new RepetitionLimiter(linesMax: 3, kindsMax: 32, clock);
        AuditLog = new AuditLog(FileOf("audit.log"), clock);
        var options = new AccessOptions
        {
            RequiresLogin = plan.Options.Authentication,
            Audit = Audit,
            ClusterId = async () => (await store.StatusAsync(CancellationToken.None)).ValueOrDefault?.ClusterId,
            ValueBytesMax = plan.ValueBytesMax,
            Certificates = Certificates,
            CopyFile = FileOf("access.json"),
            AllowedOrigins = plan.Options.AllowedOrigins,
            AllowedHosts = plan.Options.AllowedHosts,
        };
        Access = new AccessControl(options, store, clock);
        Tls = Certificates is null ? null : new NodeTls(Certificates, Audit, clock);
    }

    /// <summary>Logins and users.</summary>
    public AccessControl Access { get; }

    /// <summary>Null without TLS.</summary>
    public NodeCertificates? Certificates { get; }

    /// <summary>For the connections to other nodes; null without TLS.</summary>
    internal NodeTls? Tls { get; }

    internal AuditLog AuditLog { get; }

    /// <summary>Null when clients can log in, or need not.</summary>
    internal string? NotReadyBecause => Access is { RequiresLogin: true, IsLoaded: false } ? NotLoaded : null;

    /// <summary>The problems that an operator must solve.</summary>
    internal IEnumerable<string> Warnings => new[] { _staleWarning, _fileWarning }.OfType<string>();

    /// <summary>Stops the timers, and writes the last audit events.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        _stopping.Dispose();
        WriteFiles();
    }

    /// <summary>Starts the timers.</summary>
    internal void Start(Action<NodeEvent> log)
    {
        _log = log;
        _beforeStart.ForEach(log);
        bool hasUsers = Access.RequiresLogin || Certificates is not null;
        _running = Task.WhenAll(RepeatAsync(MaintainAsync), hasUsers ? PollUsersAsync() : Task.CompletedTask);
    }

    private Task PollUsersAsync()
    {
        (bool isSetUp, long readAt) = (!Access.RequiresLogin, _clock.GetTimestamp());
        return RepeatAsync(async () =>
        {
            KvError? error = await (isSetUp ? Access.RefreshAsync() : SetUpAsync()).WaitAsync(_stopping.Token);
            if (error is null)
                (isSetUp, readAt, _staleWarning) = (true, _clock.GetTimestamp(), null);
            else if (_clock.GetElapsedTime(readAt) >= StaleTime)
                _staleWarning = $"The node cannot read the cluster's users, so it misses new and revoked credentials. {error.Detail}";
        });
    }

    private async Task<KvError?> SetUpAsync()
    {
        KvResult<AccessChanged> result = await Access.Admin.SetUpAsync(_plan.Options.AdminPassword, _plan.Options.ResetAdmin);
        if (result.ValueOrDefault?.Secret is { } token)
            _log(new NodeEvent(NodeEventId.AdminToken, NodeEventLevel.Warning, SaveToken(token)));
        return result.Error;
    }

    /// <returns>The sentence for the log, which more people read than may be administrators.</returns>
    private string SaveToken(string token)
    {
        try
        {
            PrivateFile.Write(_plan.TokenFile, token + "\n");
            return $"Run 'akkakv login' within 24 hours, and enter the one-time token of the user admin from {_plan.TokenFile}";
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"The one-time token of the user admin cannot be written to {_plan.TokenFile}: {failure.Message} "
                + "Correct that or set Security:AdminPassword, and restart the node.";
        }
    }

    private Task MaintainAsync()
    {
        Certificates?.Reload();
        WriteFiles();
        WarnHourly("insecure", NodeEventId.Insecure, _plan.Exposure is { } open ? $"Security:Insecure is set. {open}" : null);
        WarnHourly("stale", NodeEventId.SecurityImpaired, _staleWarning);
        WarnHourly("file", NodeEventId.SecurityImpaired, _fileWarning);
        return Task.CompletedTask;
    }

    private void WriteFiles()
    {
        string? ofCopy = Access.SaveCopy();
        _fileWarning = AuditLog.Flush() ?? ofCopy;
    }

    private void WarnHourly(string kind, NodeEventId id, string? text)
    {
        if (text is null || (_warnedAt.TryGetValue(kind, out long last) && _clock.GetElapsedTime(last) < WarningInterval))
            return;
        _warnedAt[kind] = _clock.GetTimestamp();
        _log(new NodeEvent(id, NodeEventLevel.Warning, text));
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        using var ticks = new PeriodicTimer(Interval, _clock);
        try
        {
            do
                await step();
            while (await ticks.WaitForNextTickAsync(_stopping.Token));
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // The node stops.
        }
        catch (Exception failure)
        {
            _staleWarning = $"The node no longer updates its users or certificates. Restart it, and report this: {failure}";
            _log(new NodeEvent(NodeEventId.SecurityImpaired, NodeEventLevel.Error, _staleWarning));
            throw;
        }
    }

    private void Audit(AuditEvent entry)
    {
        string line = AuditLog.Add(entry);
        if (!entry.IsRefusal)
            _log(new NodeEvent(NodeEventId.Audited, NodeEventLevel.Information, line));
        else if (_refusals.TryPass($"{entry.Source}", out long leftOut))
            _log(new NodeEvent(NodeEventId.AccessRefused, NodeEventLevel.Warning, RepetitionLimiter.WithCount(line, leftOut)));
    }

    private NodeCertificateOptions WithLog(NodeCertificateOptions files) => files with
    {
        Inform = text => _log(new NodeEvent(NodeEventId.CertificatesLoaded, NodeEventLevel.Information, text)),
        Warn = text => _log(new NodeEvent(NodeEventId.CertificateWarning, NodeEventLevel.Warning, text)),
    };

    private string? FileOf(string name) => _plan.DataDirectory is { } directory ? Path.Combine(directory, name) : null;
}

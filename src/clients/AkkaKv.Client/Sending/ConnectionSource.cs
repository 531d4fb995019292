using AkkaKv.Client.Options;

namespace AkkaKv.Client.Sending;

/// <summary>The connections and the credentials of one request. Equal values log in and trust in the same way.</summary>
internal readonly record struct RentedPool(ConnectionPool Pool, string? Authorization) : IDisposable
{
    public void Dispose() => Pool.Release();

    /// <summary>Hides the credentials.</summary>
    public override string ToString() => nameof(RentedPool);
}

/// <summary>A client's present credentials and connections. Thread-safe.</summary>
/// <remarks>A connection keeps the certificates of its handshake, so new files get a new pool.</remarks>
internal sealed class ConnectionSource : IDisposable
{
    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly AkkaKvClientOptions _options;
    private readonly TimeProvider _time;
    private ConnectionPool _pool;
    private Credentials? _credentials;
    private string? _tokenFile;
    private long _readAt;
    private bool _isDisposed;

    /// <exception cref="ArgumentException">A file is missing or invalid.</exception>
    public ConnectionSource(AkkaKvClientOptions options, TimeProvider time)
    {
        (_options, _time, _readAt) = (options, time, time.GetTimestamp());
        (_credentials, _tokenFile) = (options.Security.Credentials, options.Security.TokenFile);
        ReloadToken();
        _pool = new ConnectionPool(options, TlsFiles.Read(options.Security), time);
    }

    /// <param name="reloads">Reads the files even if they were just read.</param>
    public RentedPool Rent(bool reloads)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (reloads || _time.GetElapsedTime(_readAt) >= ReloadInterval)
            {
                _readAt = _time.GetTimestamp();
                KeepIfInvalid(ReloadToken);
                KeepIfInvalid(ReloadTls);
            }

            _pool.Retain();
            return new RentedPool(_pool, _credentials?.Header);
        }
    }

    public void Use(Credentials? credentials)
    {
        lock (_lock)
            (_credentials, _tokenFile) = (credentials, null);
    }

    public void Dispose()
    {
        lock (_lock)
            _isDisposed = true;
        _pool.Dispose();
    }

    private static void KeepIfInvalid(Action reload)
    {
        try
        {
            reload();
        }
        catch (ArgumentException)
        {
            // The file may be half written. Its last contents work until a node refuses them.
        }
    }

    private void ReloadToken()
    {
        if (TlsFiles.ReadText(_tokenFile) is { } token)
            _credentials = Credentials.FromToken(token);
    }

    private void ReloadTls()
    {
        var files = TlsFiles.Read(_options.Security);
        if (files == _pool.Files)
            return;
        ConnectionPool replaced = _pool;
        _pool = new ConnectionPool(_options, files, _time);
        replaced.Release();
    }
}

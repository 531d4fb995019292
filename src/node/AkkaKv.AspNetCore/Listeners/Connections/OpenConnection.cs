using System.Net;
using AkkaKv.Api.Security;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Listeners.Connections;

/// <summary>One client's connection. A feature of its requests.</summary>
/// <param name="connection">The connection.</param>
/// <param name="isReserved">True when it was accepted beyond the limits, so that it serves only the operators' routes.</param>
/// <param name="clock">Measures how long it has been idle.</param>
internal sealed class OpenConnection(ConnectionContext connection, bool isReserved, TimeProvider clock)
{
    public const string Http = "http";

    private const uint ResponsesPerTurn = 16;

    private readonly long acceptedAt = clock.GetTimestamp();
    private uint immediateResponses;
    private long lastUsed = clock.GetTimestamp();
    private volatile bool isBusy;
    private volatile bool isClosed;
    private int requests;
    private int streams;
    private long headerBytes;
    private ConnectionTable? awaitingTable;

    /// <summary>The name of its protocol in the audit log.</summary>
    public string Protocol { get; set; } = Http;

    public RequestSource Source => new(Protocol, (connection.RemoteEndPoint as IPEndPoint)?.Address);

    public TimeSpan Age => clock.GetElapsedTime(acceptedAt);

    /// <summary>The table has closed it.</summary>
    public bool IsClosed => isClosed;

    public bool IsReserved => isReserved;

    /// <summary>The last login by HTTP; null before the first.</summary>
    public ConnectionLogin? Login { get; set; }

    /// <summary>The head of a request had arrived when it was accepted past the limits.</summary>
    public bool HasArrivedWithRequest { get; init; }

    /// <summary>True while a request is handled.</summary>
    public bool IsBusy => isBusy || Volatile.Read(ref requests) > 0;

    /// <summary>The timestamp of its acceptance, or of the begin or end of its last request.</summary>
    public long LastUsed => Volatile.Read(ref lastUsed);

    /// <summary>A client has logged in on this connection.</summary>
    public bool IsAuthenticated { get; private set; }

    /// <summary>The limits on unauthenticated connections apply to it.</summary>
    public bool AwaitsLogin => Volatile.Read(ref awaitingTable) is not null;

    /// <summary>It has sent an HTTP request before a login.</summary>
    public bool HasSentHttp { get; set; }

    /// <summary>It has sent a request of HTTP/2.</summary>
    public bool HasSentHttp2 { get; private set; }

    /// <summary>A login has succeeded, so the limits on unauthenticated connections no longer apply. Idempotent.</summary>
    public void MarkAuthenticated()
    {
        IsAuthenticated = true;
        if (AwaitsLogin)
            Interlocked.Exchange(ref awaitingTable, null)?.Authenticate(this);
    }

    /// <summary>The table limits it as unauthenticated from now on.</summary>
    public void AwaitLogin(ConnectionTable table) => awaitingTable = table;

    /// <summary>Closes it and audits the reason, unless it has logged in.</summary>
    public void Evict(string reason) => awaitingTable?.Evict(this, reason);

    /// <returns>The sum so far.</returns>
    public long AddHeaderBytes(int bytes) => Interlocked.Add(ref headerBytes, bytes);

    /// <summary>A request has arrived.</summary>
    public void Use() => Volatile.Write(ref lastUsed, clock.GetTimestamp());

    /// <summary>An HTTP request begins that may take long. HTTP/2 has several at once.</summary>
    public void BeginRequest() => Interlocked.Increment(ref requests);

    /// <summary>An HTTP request has ended.</summary>
    public void EndRequest()
    {
        Use();
        Interlocked.Decrement(ref requests);
    }

    /// <returns>The number of its HTTP/2 streams that are handled now, with this one.</returns>
    public int BeginStream()
    {
        HasSentHttp2 = true;
        return Interlocked.Increment(ref streams);
    }

    public void EndStream() => Interlocked.Decrement(ref streams);

    /// <summary>The connection is busy until <see cref="End"/>, however often this is called.</summary>
    public void Begin()
    {
        isBusy = true;
        Use();
    }

    /// <summary>The connection is idle again.</summary>
    public void End()
    {
        Use();
        isBusy = false;
    }

    /// <returns>True when the connection has had its turn on the current thread.</returns>
    public bool CountImmediateResponse() => ++immediateResponses % ResponsesPerTurn == 0;

    public void Close()
    {
        isClosed = true;
        connection.Abort(new ConnectionAbortedException("The connection was idle or unauthenticated, and its place is needed."));
    }
}

using Microsoft.AspNetCore.Connections;

namespace AkkaKv.AspNetCore.Connections;

/// <summary>One client's connection. A feature of its requests.</summary>
/// <param name="connection">The connection.</param>
/// <param name="isReserved">True when it was accepted beyond the limits, so that it serves only the operators' routes.</param>
/// <param name="clock">Measures how long it has been idle.</param>
internal sealed class OpenConnection(ConnectionContext connection, bool isReserved, TimeProvider clock)
{
    private const uint ResponsesPerTurn = 16;

    private uint immediateResponses;
    private long lastUsed = clock.GetTimestamp();
    private volatile bool isBusy;

    public bool IsReserved => isReserved;

    /// <summary>The last login by HTTP; null before the first.</summary>
    public ConnectionLogin? Login { get; set; }

    /// <summary>The head of a request had arrived when it was accepted past the limits.</summary>
    public bool HasArrivedWithRequest { get; init; }

    /// <summary>True while a request is handled.</summary>
    public bool IsBusy => isBusy;

    /// <summary>The timestamp of its acceptance, or of the begin or end of its last request.</summary>
    public long LastUsed => Volatile.Read(ref lastUsed);

    /// <summary>A client has logged in on this connection.</summary>
    public bool IsAuthenticated { get; private set; }

    /// <summary>A login has succeeded, so the limits on unauthenticated connections no longer apply. Idempotent.</summary>
    public void MarkAuthenticated() => IsAuthenticated = true;

    /// <summary>A request has arrived.</summary>
    public void Use() => Volatile.Write(ref lastUsed, clock.GetTimestamp());

    /// <summary>A request begins that may take long.</summary>
    public void Begin()
    {
        isBusy = true;
        Use();
    }

    /// <summary>A request has ended.</summary>
    public void End()
    {
        Use();
        isBusy = false;
    }

    /// <returns>True when the connection has had its turn on the current thread.</returns>
    public bool CountImmediateResponse() => ++immediateResponses % ResponsesPerTurn == 0;

    public void Close() => connection.Abort(new ConnectionAbortedException("The connection was idle and is needed for another client."));
}

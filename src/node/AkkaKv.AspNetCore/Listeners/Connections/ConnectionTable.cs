using AkkaKv.Api.Security;
using AkkaKv.Security.Logins;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Listeners.Connections;

/// <summary>
/// The clients' connections, within their limits. At a limit the connection that has been silent for longest is closed for the new one.
/// Where none is silent, the new one is accepted into a small reserve that serves operators and probes alone. While the reserve is
/// full of requests, new connections wait in their order: refusing them would give each free place to the client that retries fastest.
/// </summary>
/// <remarks>
/// With TLS or authentication, a new connection displaces only unauthenticated ones. It takes the place of a silent client at its login.
/// </remarks>
internal sealed class ConnectionTable(ConnectionLimits limits, TimeProvider clock, Action<string> warn)
{
    /// <summary>A client that pauses between requests keeps its connection.</summary>
    private static readonly TimeSpan SilentTime = TimeSpan.FromSeconds(10);

    /// <summary>The time that a request in the reserve may take before new connections are refused instead of waiting for it.</summary>
    private static readonly TimeSpan TurnTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private readonly Lock turn = new();
    private readonly HashSet<OpenConnection> open = [];
    private readonly PendingLogins<OpenConnection> pending = new();

    // The open connections that are neither pending nor reserved.
    private int authenticated;
    private int reserved;
    private long closedSilent;
    private long refused;
    private long? warnedAt;
    private long reservedAt;
    private TaskCompletionSource? freed;

    public ConnectionLimits Limits => limits;

    /// <summary>Tells whether a new connection needs a handshake or a login.</summary>
    public Func<bool> IsSecured { get; init; } = static () => false;

    /// <summary>Receives the refusals of unauthenticated connections.</summary>
    public Action<AuditEvent> Audit { get; init; } = static _ => { };

    /// <summary>
    /// True when even an operator's connection would take a descriptor that the peers and the store need, and no silent connection could
    /// be closed for it.
    /// </summary>
    /// <param name="descriptor">The lowest that is free.</param>
    public bool MustWait(int descriptor)
    {
        if (descriptor <= (long)limits.DescriptorMax + ConnectionLimits.ReservedMax)
            return false;
        lock (turn)
        {
            Warn();
            return !TryEvict(ConnectionLimits.UnauthenticatedMin) && !TryCloseSilent(SilentTime, ofReserve: false);
        }
    }

    /// <summary>Tells whether a new connection is past the limits, and whether it must wait for a place in the reserve.</summary>
    /// <param name="descriptor">The number of its socket.</param>
    /// <param name="place">Completes when a connection has ended; null when there is no need to wait.</param>
    public bool IsPastLimits(int descriptor, out Task? place)
    {
        lock (turn)
        {
            bool isPast = !HasOrdinaryRoom(descriptor);
            bool waits = isPast && reserved == ConnectionLimits.ReservedMax && clock.GetElapsedTime(reservedAt) < TurnTime
                && LongestSilent(SilentTime, ofReserve: false) is null && LongestSilent(TimeSpan.Zero, ofReserve: true) is null;
            place = waits ? (freed ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task : null;
            return isPast;
        }
    }

    /// <summary>Adds an accepted connection until it is closed; false when there is no room for it.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="descriptor">The number of its socket.</param>
    /// <param name="hasRequest">A request has arrived, so the connection is not silent although the web server has not read it.</param>
    public bool TryAdd(ConnectionContext connection, int descriptor, bool hasRequest = false)
    {
        OpenConnection added;
        bool isSecured = IsSecured();
        lock (turn)
        {
            bool isReserved = !(isSecured ? TryMakeRoomBeforeLogin(descriptor) : TryMakeRoom(descriptor));
            if (isReserved && !TryMakeRoomInReserve())
                return false;
            added = new OpenConnection(connection, isReserved, clock) { HasArrivedWithRequest = hasRequest };
            open.Add(added);
            if (isReserved)
                (reserved, reservedAt) = (reserved + 1, added.LastUsed);
            if (isSecured)
                AwaitLogin(added);
            else if (!isReserved)
                authenticated++;
        }

        connection.Features.Set(added);

        // A client must not escape its deadline by closing only its half.
        if (isSecured && connection is ClientConnection client)
            client.Ended.ConfigureAwait(false).GetAwaiter().OnCompleted(() => Remove(added));
        else
            connection.ConnectionClosed.Register(() => Remove(added));
        return true;
    }

    /// <summary>Ends a connection's deadline. It is closed if others have taken the last places since it was accepted.</summary>
    public void Authenticate(OpenConnection connection)
    {
        lock (turn)
        {
            connection.Use();
            if (!pending.Remove(connection) || connection.IsReserved || ++authenticated <= limits.ConnectionsMax || TryReplaceSilent())
                return;
            refused++;
            Close(connection);
            Warn();
        }
    }

    /// <summary>Closes a connection unless it has logged in. A null reason is not audited.</summary>
    public void Evict(OpenConnection connection, string? reason)
    {
        lock (turn)
        {
            if (!pending.Contains(connection))
                return;
            if (reason is not null)
                Audit(new AuditEvent(connection.Source, User: null, "connection", reason) { IsRefusal = true });
            Close(connection);
        }
    }

    private bool HasOrdinaryRoom(int descriptor) => open.Count - reserved < limits.ConnectionsMax && descriptor <= limits.DescriptorMax;

    private bool TryMakeRoom(int descriptor) => HasOrdinaryRoom(descriptor) || TryReplaceSilent();

    private bool TryMakeRoomBeforeLogin(int descriptor)
    {
        bool hasRoom = HasOrdinaryRoom(descriptor);
        bool hasEvicted = TryEvict(hasRoom ? ConnectionLimits.UnauthenticatedMax : ConnectionLimits.UnauthenticatedMin);
        return (authenticated < limits.ConnectionsMax && (hasEvicted || descriptor <= limits.DescriptorMax))
            || LongestSilent(SilentTime, ofReserve: false) is not null;
    }

    private bool TryEvict(int pendingMax)
    {
        if (pending.Count < pendingMax)
            return false;
        Evict(pending.NextToEvict(), "Too many connections have not logged in, so the node closed this one.");
        return true;
    }

    private void AwaitLogin(OpenConnection connection)
    {
        connection.AwaitLogin(this);
        ITimer deadline = clock.CreateTimer(_ => OnDeadline(), state: null, ConnectionLimits.LoginTimeout, Timeout.InfiniteTimeSpan);
        pending.Add(connection, AttemptLimiter.BucketOf(connection.Source.Address), deadline);

        // A probe leaves an idle connection behind, and a refused request has its own event.
        void OnDeadline() => Evict(connection, connection.HasSentHttp ? null : "The client did not log in before the deadline.");
    }

    private bool TryReplaceSilent()
    {
        if (!TryCloseSilent(SilentTime, ofReserve: false))
            return false;
        closedSilent++;
        Warn();
        return true;
    }

    private bool TryMakeRoomInReserve()
    {
        bool hasRoom = reserved < ConnectionLimits.ReservedMax || TryCloseSilent(TimeSpan.Zero, ofReserve: true);
        refused += hasRoom ? 0 : 1;
        Warn();
        return hasRoom;
    }

    private void Remove(OpenConnection closed)
    {
        lock (turn)
        {
            (bool wasOpen, bool wasPending) = (open.Remove(closed), pending.Remove(closed));
            if (wasOpen && closed.IsReserved)
                reserved--;
            else if (wasOpen && !wasPending)
                authenticated--;
            freed?.SetResult();
            freed = null;
        }
    }

    private OpenConnection? LongestSilent(TimeSpan silentTime, bool ofReserve)
    {
        OpenConnection? longest = null;
        foreach (OpenConnection each in open)
        {
            bool isSilent = each.IsReserved == ofReserve && !each.IsBusy && (ofReserve || !each.AwaitsLogin)
                && !(each.HasArrivedWithRequest && clock.GetElapsedTime(each.LastUsed) < TurnTime);
            if (isSilent && (longest is null || each.LastUsed < longest.LastUsed))
                longest = each;
        }

        return longest is null || clock.GetElapsedTime(longest.LastUsed) < silentTime ? null : longest;
    }

    private bool TryCloseSilent(TimeSpan silentTime, bool ofReserve)
    {
        if (LongestSilent(silentTime, ofReserve) is not { } longest)
            return false;
        Close(longest);
        return true;
    }

    private void Close(OpenConnection connection)
    {
        Remove(connection);
        connection.Close();
    }

    private void Warn()
    {
        if (warnedAt is { } last && clock.GetElapsedTime(last) < WarningInterval)
            return;
        warnedAt = clock.GetTimestamp();
        warn($"{open.Count} HTTP connections are open, and there is no place for another one (Limits:ConnectionsMax, and the limit of the "
            + $"process on open files). Since the start the node closed {closedSilent} silent connections and refused {refused} new ones. "
            + "Operators' routes are still served. Raise the limits, or close connections that are not used.");
    }
}

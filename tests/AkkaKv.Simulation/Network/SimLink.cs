namespace AkkaKv.Simulation.Network;

/// <summary>The connection from one node to another as the sender sees it: in order, or reset and lost.</summary>
internal sealed class SimLink(int from, int to)
{
    public int From => from;

    public int To => to;

    public bool IsConnected { get; set; }

    public bool IsDialling { get; set; }

    /// <summary>The number of connection attempts since the last connection.</summary>
    public int Dials { get; set; }

    /// <summary>The number of the connection; frames of an earlier one never arrive.</summary>
    public int Connection { get; set; }

    /// <summary>The link is blocked until this time; frames in transit wait.</summary>
    public long BlockedUntil { get; set; }

    /// <summary>Frames of this connection that wait until the link is open.</summary>
    public Queue<Frame> Held { get; } = new();

    /// <summary>
    /// The arrival time of the newest frame of each class; a later frame does not arrive earlier, unless the link
    /// reorders.
    /// </summary>
    public long[] LastDue { get; } = new long[3];

    public double Loss { get; set; }

    public double Duplicates { get; set; }

    public bool Reorders { get; set; }

    /// <summary>The factor on the usual latency.</summary>
    public int Slowness { get; set; } = 1;

    /// <summary>0 for no limit.</summary>
    public int BytesPerMilli { get; set; }

    /// <summary>The time at which a limited link has sent all its frames.</summary>
    public long BusyUntil { get; set; }

    public void Heal()
    {
        BlockedUntil = 0;
        Loss = 0;
        Duplicates = 0;
        Reorders = false;
        Slowness = 1;
        BytesPerMilli = 0;
    }
}

/// <summary>An encoded message in transit.</summary>
/// <param name="Operation">The operation that caused it, for the transcript; not transmitted.</param>
internal sealed record Frame(byte[] Bytes, ulong Hash, int Class, int Operation, int Connection, World.NodeLifecycle Target);

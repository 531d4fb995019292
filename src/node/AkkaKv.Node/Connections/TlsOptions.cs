namespace AkkaKv.Node.Connections;

/// <summary>One side of a <see cref="TlsConnection"/>.</summary>
/// <param name="Protocol"><c>peer</c> or <c>akka</c>, as in the audit log.</param>
internal sealed record TlsOptions(string Protocol)
{
    /// <summary>This node has opened the connection.</summary>
    public bool IsDialled { get; init; }

    /// <summary>The name that the other side's certificate must have; null accepts any node.</summary>
    public string? Node { get; init; }
}

/// <summary>This node has refused the other side of a connection, and has audited the reason.</summary>
internal sealed class TlsRefusedException(string message) : IOException(message);

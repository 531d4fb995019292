namespace AkkaKv.Cli.Bench.Targets;

/// <summary>The kind of an operation.</summary>
internal enum OperationKind
{
    Read,
    Write,
}

/// <summary>The result of an operation.</summary>
internal enum Finding
{
    /// <summary>The response is incomplete.</summary>
    Incomplete,
    Found,
    Missed,
    FoundSiblings,
    Written,
    Failed,
}

/// <summary>The part of a response that was read.</summary>
/// <param name="Finding">The result of the operation.</param>
/// <param name="Consumed">Its bytes; 0 while incomplete.</param>
/// <param name="Error">The kind of failure, as one of a few fixed texts.</param>
/// <param name="Closes">True when the connection can't be used again.</param>
internal readonly record struct Verdict(Finding Finding, int Consumed = 0, string? Error = null, bool Closes = false);

/// <summary>The protocol of a measured system.</summary>
internal interface IBenchTarget
{
    /// <summary>Makes the requests of one connection, which are reused for each operation.</summary>
    IBenchSession Open(Uri endpoint);

    /// <summary>Makes the requests that others follow in a pipeline; null when they are the same as the last one.</summary>
    IBenchSession? OpenLeading() => null;

    /// <summary>Logs a new connection in, unless each request carries the credentials.</summary>
    void LogIn(Stream connection)
    {
    }
}

/// <summary>The requests and responses of one connection.</summary>
internal interface IBenchSession
{
    /// <summary>The bytes to send; valid until the next call.</summary>
    ReadOnlyMemory<byte> Request(OperationKind kind, int key);

    Verdict Read(OperationKind kind, ReadOnlySpan<byte> received);
}

using AkkaKv.Core.Kernel;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>A change that waits for the database.</summary>
/// <param name="Edit">The change.</param>
/// <param name="Ticket">The request's ticket.</param>
/// <param name="ReplyTo">Null for a change that no request asked for.</param>
internal sealed record HintWrite(HintEdit Edit, ulong Ticket, Address? ReplyTo)
{
    /// <summary>The bytes of key and record.</summary>
    public long Bytes { get; } = HintRecords.BytesOf(Edit.Key, Edit.Object);

    /// <summary>The journal has received the change, so the database may have it: it is written until it is acknowledged.</summary>
    public bool WasGiven { get; set; }
}

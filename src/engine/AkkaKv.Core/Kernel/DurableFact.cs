namespace AkkaKv.Core.Kernel;

/// <summary>A durable fact owned by one actor, which reads it once and then replaces it, one write at a time.</summary>
internal sealed class DurableFact(string name)
{
    private ulong _ticket;

    /// <summary>Whether the value was read.</summary>
    public bool IsLoaded { get; private set; }

    /// <summary>Whether a write is pending.</summary>
    public bool IsWriting { get; private set; }

    public void Read(IActorContext context) =>
        context.SendToStore(new FactReadRequest(name, ++_ticket, context.Self));

    public void Write(IActorContext context, ReadOnlyMemory<byte> value)
    {
        Invariant.Require(IsLoaded, "a fact is read before it is replaced", name);
        Invariant.Require(!IsWriting, "a fact is replaced one write at a time", name);
        IsWriting = true;
        context.SendToStore(new FactWriteRequest(name, value, ++_ticket, context.Self));
    }

    public void OnRead(FactReadResponse done)
    {
        Invariant.Require(done.Ticket == _ticket && !IsLoaded, "a fact is read once", done.Ticket);
        IsLoaded = true;
    }

    /// <returns>True when the value is on disk.</returns>
    public bool OnWritten(FactWriteResponse done)
    {
        Invariant.Require(IsWriting, "the answer to a write follows it", done.Ticket);
        Invariant.Require(done.Ticket == _ticket, "the answer is to the write under way", done.Ticket);
        IsWriting = false;
        return done.IsDone;
    }
}

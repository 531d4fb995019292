namespace AkkaKv.Storage.Log;

/// <summary>The bytes of one file of the log from a position up to an offset, which is excluded.</summary>
internal readonly record struct LogRange(LogPosition Start, uint End)
{
    public bool Contains(LogPosition at) => at.Segment == Start.Segment && at.Offset >= Start.Offset && at.Offset < End;
}

using System.Text;
using AkkaKv.Storage.Index;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Writes <see cref="TimeMarks"/> while the store has dead keys, so that their ages survive a restart.</summary>
internal sealed class TimeMarkWriter(OpenedLog log, TimeProvider time)
{
    // With these the marks understate an age by about a tenth at most.
    private const int MarksMax = 256;
    private const int MarksPerRunningTime = 16;

    private const int IntervalSecondsMin = 5;
    private const int IntervalSecondsMax = 3600;

    private readonly long _openedAt = time.GetTimestamp();

    // The age of this process at its last mark.
    private long _markedSeconds;

    /// <summary>Safe to read from any thread.</summary>
    public bool IsDue => HasRested(Math.Clamp(Seconds / MarksPerRunningTime, IntervalSecondsMin, IntervalSecondsMax));

    /// <summary>A mark at the closing saves the time since the last one.</summary>
    public bool IsDueAtClose => HasRested(IntervalSecondsMin);

    private long Seconds => (long)time.GetElapsedTime(_openedAt).TotalSeconds;

    /// <summary>Runs on the writer, between two commits. A full disk gets no mark, which only understates the ages.</summary>
    /// <returns>Whether the log has new records.</returns>
    public bool TryAppend()
    {
        Volatile.Write(ref _markedSeconds, Seconds);
        long now = log.Marks.LastSeconds + _markedSeconds;
        if (!TryAppend(now, TimeMarks.Value))
            return false;
        long[] marks = [.. log.Facts.NamesOf(TimeMarks.Prefix).Select(TimeMarks.SecondsOf).OfType<long>().Order()];
        if (marks.Length > MarksMax)
            TryAppend(marks[Enumerable.Range(1, marks.Length - 2).MinBy(ErrorWithout)], []);
        return true;

        // The records before a removed mark count from the next one.
        double ErrorWithout(int at) => (double)(marks[at + 1] - marks[at - 1]) / (1 + now - marks[at + 1]);
    }

    private bool HasRested(long seconds) =>
        Seconds - Volatile.Read(ref _markedSeconds) >= seconds && Array.Exists(log.Indexes, static index => index.Counts.Dead > 0);

    private bool TryAppend(long seconds, ReadOnlySpan<byte> value)
    {
        string name = TimeMarks.NameOf(seconds);
        if (!log.Engine.TryAppend(RecordType.Fact, Encoding.ASCII.GetBytes(name), value, out LogPosition at))
            return false;
        log.Facts.Apply(name, value.ToArray(), at, RecordFormat.SizeOf(name.Length, value.Length));
        return true;
    }
}

using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Directories;

/// <summary>How far a data directory has come. It is synced before any peer sees it, so a power cut never lowers it.</summary>
/// <remarks>
/// A position alone would not do: an old copy that runs for a while reaches the position of its original. So the mark also names
/// the processes that have raised it.
/// </remarks>
/// <param name="Directory">The id under which the directory votes.</param>
/// <param name="Epoch">The last configuration that it has seen with that id; 0 for none. It orders the directories of one node.</param>
/// <param name="Start">The position before the first of <paramref name="Openings"/>.</param>
/// <param name="Openings">The last <see cref="OpeningsMax"/> at most, the oldest first.</param>
public sealed record DirectoryMark(NodeId Node, ulong Directory, long Epoch, long Start, IReadOnlyList<DirectoryOpening> Openings)
{
    public const int OpeningsMax = 8;

    /// <summary>The durable limit of the timestamps in its Snowflake ids.</summary>
    public long IdMillis { get; init; }

    public long Position => Openings is [.., var last] ? last.Position : Start;

    /// <summary>Whether a directory at this mark has been at the other one, or has replaced the other one's directory.</summary>
    public bool Includes(DirectoryMark other) => other.Directory != Directory
        ? Epoch > other.Epoch
        : other.Position <= Start
            || (other.Openings is [.., var last] && Openings.Any(own => own.Process == last.Process && own.Position >= last.Position));

    /// <summary>Whether the directory has gone back in time. One that the members have not accepted yet is new, and not old.</summary>
    public bool IsOutdatedBy(DirectoryMark remembered) =>
        remembered.Directory == Directory ? !Includes(remembered) : Epoch > 0 && remembered.Epoch > Epoch;

    /// <summary>The next position, reached by this process.</summary>
    public DirectoryMark Next(ulong process)
    {
        DirectoryOpening[] all = [.. Openings.Where(one => one.Process != process), new(process, Position + 1)];
        return all.Length > OpeningsMax ? this with { Start = all[0].Position, Openings = all[1..] } : this with { Openings = all };
    }

    /// <summary>A mark that the remembered one does not outdate, for a directory that continues although it is old.</summary>
    public DirectoryMark Above(DirectoryMark remembered) =>
        this with { Epoch = Math.Max(Epoch, remembered.Epoch), Start = Math.Max(Position, remembered.Position), Openings = [] };
}

/// <param name="Process">Drawn at the start of the process.</param>
/// <param name="Position">The last one that the process has stored.</param>
public readonly record struct DirectoryOpening(ulong Process, long Position);

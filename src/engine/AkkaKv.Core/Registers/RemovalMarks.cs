using System.Collections.Immutable;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Registers;

/// <summary>Gives an absent key of a register a version, so that WATCH notices that it was created and removed. See ADR 121.</summary>
/// <remarks>
/// A removal is a mark of no node, with the hash of the name and the key's last version. Every release keeps such marks.
/// Invariants: they precede the marks of attempts, the oldest first. One that is pushed out represents all names without their own.
/// </remarks>
internal static class RemovalMarks
{
    private const ulong NoNode = 0;
    private const ulong AnyName = 0;
    private const int NamesMax = 8;

    /// <summary>A text that changes with each write of the key.</summary>
    public static string VersionOf(RegisterContent content, ReadOnlyMemory<byte> name) =>
        content.KeyOf(name) is { } key ? $"{key.Version}"
        : (Find(content, HashOf(name)) ?? Find(content, AnyName)) is { } last ? $"-{last}"
        : "";

    public static RegisterContent With(RegisterContent content, ReadOnlyMemory<byte> name, long lastVersion)
    {
        var added = new AttemptMark(NoNode, HashOf(name), (ulong)lastVersion);
        List<AttemptMark> marks = [.. Of(content).Where(mark => mark.Incarnation != added.Incarnation), added];
        if (marks.FindAll(static mark => mark.Incarnation != AnyName) is { Count: > NamesMax } named)
            marks = [named[0] with { Incarnation = AnyName }, .. named[1..]];
        return content with { Marks = Joined(marks, content) };
    }

    /// <summary>Changes the versions of all absent keys.</summary>
    public static RegisterContent WithAll(RegisterContent content, ulong version)
    {
        IEnumerable<ulong> names = Of(content).Select(static mark => mark.Incarnation).Prepend(AnyName).Distinct();
        return content with { Marks = Joined(names.Select(name => new AttemptMark(NoNode, name, version)), content) };
    }

    /// <summary>A draft with its own removals, and the attempts of the content that it replaces.</summary>
    public static RegisterContent InPlaceOf(RegisterContent draft, RegisterContent held) => draft with { Marks = Joined(Of(draft), held) };

    private static IEnumerable<AttemptMark> Of(RegisterContent content) => content.Marks.Where(static mark => mark.Node == NoNode);

    private static ImmutableArray<AttemptMark> Joined(IEnumerable<AttemptMark> removals, RegisterContent attempts) =>
        [.. removals.Concat(attempts.Marks.Where(static mark => mark.Node != NoNode)).TakeLast(RegisterContent.MarksMax)];

    private static ulong? Find(RegisterContent content, ulong name) =>
        Of(content).Where(mark => mark.Incarnation == name).Select(static mark => (ulong?)mark.Attempt).FirstOrDefault();

    private static ulong HashOf(ReadOnlyMemory<byte> name) => StableHash.Of(name.Span) | 1;
}

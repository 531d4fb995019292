using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>One replica of a key whose entries are in pages. It takes commands and updates.</summary>
internal sealed class PagedKey(PageShape shape, ulong writer = OrderBallot.Writer)
{
    private readonly RandomSource _random = new(1);
    private ulong _counter = OrderBallot.StartOf(1);

    public CountedPages Pages { get; } = new(shape);

    public SiblingSet Set { get; set; } = SiblingSet.Empty;

    public long Now { get; set; } = Owner.Start;

    public WorkLimits Work { get; init; } = WorkLimits.OfValues;

    public StructureSize SizeMax { get; init; } = StructureLimits.SizeMax;

    public string? Value => StructuredValue.Read(Set, Now) is { } value ? Owner.Text(value.Payload) : null;

    /// <summary>Runs commands that share one write.</summary>
    /// <returns>The strings and numbers of their replies.</returns>
    public string[] Send(params string[] lines)
    {
        var run = new CommandRun(ClientView.SiblingsOf(Set, Now, withoutValues: false, forCommands: true), Now, 1 << 20, _random) { Work = Work };
        Array.ForEach(lines, line => run.Run(OrderWorld.CommandOf(line)));
        if (run.IsChanged && run.ToWrite(wasWritten: true) is var (put, changes))
            Write(put, read: null, changes).Refusal.ShouldBeNull();
        return [.. lines.SelectMany((_, at) => Encoding.UTF8.GetString(run.ResultOf(at, OperationResult.Nothing).Reply.Span).Split("\r\n"))
            .Where(line => line is [not ('*' or '$'), ..]).Select(line => line.TrimStart(':'))];
    }

    /// <summary>Repeats a command's arguments, with # for a number.</summary>
    public PagedKey Fill(string command, string arguments, int count)
    {
        foreach (int[] numbers in Enumerable.Range(0, count).Chunk(5000))
            Send($"{command} k {string.Join(' ', numbers.Select(number => arguments.Replace("#", $"{number}", StringComparison.Ordinal)))}");
        return this;
    }

    public KvError? Update(string operations, VersionVector? read = null) =>
        Write(new PutRequest(Owner.Bytes($"[{operations}]"), ContentTypes.Update), read).Refusal;

    public ValuePart Read(PartQuery query) => PartReader.Read(Set, query, Now).Value;

    /// <param name="put">Null deletes.</param>
    public WriteEffect Write(PutRequest? put, VersionVector? read, IReadOnlyList<Change>? changes = null)
    {
        var content = new ValueContent(put?.Value ?? default, put?.ContentType, Now, put?.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0, put is null);
        WriteEffect effect = new StructuredWrite(content, read ?? Set.Seen, false, new Dot(writer, ++_counter), Now)
        {
            Changes = changes,
            SizeMax = SizeMax,
        }.ApplyTo(Set);
        Set = effect.Set.IsPaged || effect.Set.Entries.Bytes <= shape.InlineBytesMax ? effect.Set : effect.Set.With(effect.Set.Entries.CopyTo(Pages));
        _ = Set.Entries.Index; // As a replica does before it stores the pages.
        return effect;
    }
}

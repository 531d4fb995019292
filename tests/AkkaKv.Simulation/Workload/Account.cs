using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Simulation.Workload;

internal enum AccountKind
{
    Text,
    List,
    Stream,
}

/// <summary>A key whose value is its statement: the numbers of the bookings that have written it since its last SET or DEL.</summary>
internal sealed record Account(int Index, EntryKey Key, AccountKind Kind)
{
    /// <summary>What each number adds to the length in the reply of APPEND or RPUSH.</summary>
    public int EntryLength => Kind == AccountKind.Text ? "(00000)".Length : 1;

    public StoreKey Stored { get; } = StoreKey.Holding(Key.Bucket, Key.Name.Span);

    /// <summary>The numbers in a reply, in a plain value or in JSON.</summary>
    public static int[] StatementOf(ReadOnlyMemory<byte> text) => [.. Encoding.ASCII.GetString(text.Span).Split('(').Skip(1)
        .Select(static one => int.Parse(one.Split(')')[0], CultureInfo.InvariantCulture))];

    public CommandOperation CommandOf(StepVerb verb, int number) => CommandOf((verb, Kind) switch
    {
        (StepVerb.Read, AccountKind.Text) => "get",
        (StepVerb.Read, AccountKind.List) => "lrange 0 -1",
        (StepVerb.Read, _) => "xrange - +",
        (StepVerb.Append, AccountKind.Text) => $"append ({number:00000})",
        (StepVerb.Append, AccountKind.List) => $"rpush ({number:00000})",
        (StepVerb.Append, _) => $"xadd * booking ({number:00000})",
        (StepVerb.Set, _) => $"set ({number:00000})",
        (StepVerb.Swap, _) => $"getset ({number:00000})",
        _ => "del",
    });

    /// <param name="line">A command. Unless it names the key, that is its first argument.</param>
    public CommandOperation CommandOf(string line)
    {
        List<string> words = [.. line.Split(' ')];
        if (!words.Contains(Key.NameText))
            words.Insert(1, Key.NameText);
        return new CommandOperation([.. words.Select(Encoding.ASCII.GetBytes)], IsResp3: false);
    }

    public override string ToString() => Key.NameText;
}

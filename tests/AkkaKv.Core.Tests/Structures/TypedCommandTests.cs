using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>The twin of a command at the data reads the value's JSON, and writes an update.</summary>
public sealed class TypedCommandTests
{
    private const string Hash = "hset k ? ? ? ?;hdel k ?;hincrby k ? 3;hincrbyfloat k ? 1.5;hpexpire k 25 fields 1 ?;hpersist k fields 1 ?;hgetall k";
    private const string List = "rpush k ? ?;lpush k ?;lpop k;lset k 1 ?;linsert k before ? ?;lrem k 0 ?;lmove k k left right;lrange k 0 -1";
    private const string Sorted = "zadd k 1.5 ? inf ?;zincrby k -2 ?;zrem k ?;zpopmin k;zrange k 0 -1 withscores";

    private static readonly string[] Words = ["a", "b", "7", "", "$set", "$sorted", "a/~\"\\", "é\n", "\u0001", "base64:AQ=="];

    [Theory]
    [InlineData(null, Hash)]
    [InlineData("{'a':{'x':[1,null]},'b':5,'7':{'$conflict':['x',{'$counter':2}]},'':{'$flag':true}}", Hash)]
    [InlineData("{'\\u0001':1}", Hash)]
    [InlineData(null, List)]
    [InlineData("[1,{'x':null},{'$counter':2},'a']", List)]
    [InlineData(null, Sorted)]
    [InlineData("{'$sorted':{'a':{'$conflict':[1,2]},'b':'3','7':{'$counter':2}}}", Sorted)]
    [InlineData("{'$sorted':{'a':'text'}}", Sorted)]
    [InlineData(null, "sadd k ? ?;srem k ?;spop k;smembers k")]
    [InlineData(null, "incr k;decrby k 9;get k;append k 1")]
    [InlineData("{'$conflict':[5,{'$counter':2}]}", "incr k;get k")]
    [InlineData("true", "get k;sadd k ?;rpush k ?;hset k ? ?;incr k")]
    public void A_command_at_the_data_gives_the_reply_and_the_entries_of_its_twin(string? start, string commands)
    {
        string[] forms = $"{commands};{commands};{commands};del k;pexpire k 45;persist k;pttl k;type k".Split(';');
        for (int seed = 0; seed < 30; seed++)
        {
            (var random, SiblingSet set) = (new Random(seed), Owner.Three(start).A.Set);
            for (ulong step = 1; step <= 20; step++)
            {
                string[] lines = [.. random.GetItems(forms, random.Next(1, 4))
                    .Select(form => string.Join(' ', form.Split(' ').Select(part => part == "?" ? random.GetItems(Words, 1)[0] : part)))];
                (SiblingSet twin, string expected) = Run(set, lines, step, isTyped: false);
                (SiblingSet paged, string pagedReplies) = Run(CountedPages.InTinyPages(set), lines, step, isTyped: true);
                (set, string replies) = Run(set, lines, step, isTyped: true);

                string where = $"seed {seed}, step {step}: {string.Join("; ", lines)}";
                replies.ShouldBe(expected, where);
                (pagedReplies, paged.Entries.Digest).ShouldBe((expected, twin.Entries.Digest), where);
                SiblingSetCodec.Encode(set).Span.SequenceEqual(SiblingSetCodec.Encode(twin).Span).ShouldBeTrue(where);
            }
        }
    }

    private static (SiblingSet Set, string Replies) Run(SiblingSet set, string[] lines, ulong step, bool isTyped)
    {
        long now = Owner.Start + (10 * (long)step);
        var run = new CommandRun(ClientView.SiblingsOf(set, now, withoutValues: false, isTyped), now, 1 << 20, new RandomSource(step));
        Array.ForEach(lines, line => run.Run(OrderWorld.CommandOf(line)));
        string replies = string.Concat(lines.Select((_, at) => Encoding.UTF8.GetString(run.ResultOf(at, OperationResult.Nothing).Reply.Span)));
        if (!run.IsChanged)
            return (set, replies);
        (PutRequest? put, var changes) = run.ToWrite(!set.Seen.IsEmpty);
        (changes is not null).ShouldBe(put is { ContentType: ContentTypes.Update, Value.IsEmpty: true });
        put = isTyped ? put : run.ToPut(!set.Seen.IsEmpty);
        var content = new ValueContent(put?.Value ?? default, put?.ContentType, now, put?.ExpiresAt?.ToUnixTimeMilliseconds() ?? 0, put is null);
        WriteEffect effect = new StructuredWrite(content, set.Seen, false, new Dot(9, step), now) { Changes = isTyped ? changes : null }.ApplyTo(set);
        return (effect.Set, replies + effect.Refusal?.Detail);
    }
}

using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>An operation reads a few pages and allocates little, however large its value is.</summary>
public sealed class ProportionalCostTests(ITestOutputHelper output)
{
    private const int LeavesMax = 24;
    private const int AllocatedBytesMax = 96 << 10;

    // Operations in JSON are updates, and the others commands. The last one removes the value.
    public static TheoryData<string, string, string> Operations { get; } = new()
    {
        {
            "hset", "f# v#", "hget k f777;hset k f778 x;hset k new 1;hlen k;hdel k f5;hincrby k n 1;hpexpire k 1 fields 1 f900;hlen k;"
                + "hrandfield k;hscan k 0;expire k 100;hset k f779 x;{'op':'replace','path':'/f4000','value':{'a':1}};del k"
        },
        { "sadd", "m#", "sadd k new;sismember k m777;srem k m778;scard k;spop k;pexpire k 1;exists k" },
        {
            "zadd", "# m#", "zincrby k 5000 m777;zrank k m4000;zpopmin k;zrange k 9000 9002;zcount k 10 9000;"
                + "{'op':'increment','path':'/$sorted/m20','by':7000};zrevrank k m20;set k text"
        },
        { "rpush", "e#", "rpush k x;lpop k;lpush k y;rpop k;llen k;lrange k 0 9;{'op':'move','from':'/0','path':'/-'};lpop k;rpop k;del k" },
    };

    [Theory]
    [MemberData(nameof(Operations))]
    public void An_operation_on_20000_elements_costs_what_it_touches(string command, string arguments, string operations) =>
        Measure(new PagedKey(PageShape.Default).Fill(command, arguments, 20_000), operations);

    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [MemberData(nameof(Operations))]
    public void An_operation_on_a_million_elements_costs_no_more(string command, string arguments, string operations) =>
        Measure(new PagedKey(PageShape.Default).Fill(command, arguments, 1_000_000), operations);

    [Fact]
    public void A_queue_keeps_nothing_of_the_elements_that_have_passed() => PassThroughQueue(20_000);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_queue_keeps_nothing_of_a_million_elements() => PassThroughQueue(1_000_000);

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_removal_of_scattered_members_has_a_limit_unless_few_stay()
    {
        PagedKey key = new PagedKey(PageShape.Default).Fill("zadd", "# m#", 200_002);

        key.Send("zremrangebyrank k 0 100000").Single().ShouldStartWith("-ERR this command may remove 100000 members");
        key.Send("zremrangebyrank k 1 -2").ShouldBe(["200000"]);
        key.Send("zrange k 0 -1 withscores").ShouldBe(["m0", "0", "m200001", "200001"]);
    }

    [Fact]
    public void A_trim_and_a_delete_with_an_old_context_do_not_read_what_they_remove()
    {
        PagedKey key = new PagedKey(PageShape.Default).Fill("rpush", "e#", 20_000);
        key.Pages.Unload(key.Set.Entries);
        key.Send("ltrim k 9000 -1", "lindex k 0").ShouldBe(["+OK", "e9000"]);
        VersionVector read = key.Set.Seen;
        key.Send("lpush k first", "rpush k last");

        key.Update("{'op':'splice','path':'','length':11000,'ranges':[[0,1,'second']]}", read).ShouldBeNull();
        key.Write(put: null, read).Refusal.ShouldBeNull();

        key.Value.ShouldBe("['first','second','last']");
        key.Pages.Loads.ShouldBeLessThan(2 * LeavesMax);
    }

    [Fact]
    public void A_large_delete_resets_the_counters_of_other_writers()
    {
        (PagedKey a, PagedKey b) = (new PagedKey(PageShape.Default, 1), new PagedKey(PageShape.Default, 2));
        for (int batch = 0; batch < 4; batch++)
            a.Fill("hset", $"f{batch}-# {new string('v', 10_000)}", 100);
        a.Send("hincrby k n 10");
        b.Set = a.Set;

        b.Send("del k");
        a.Send("hincrby k n 5");

        a.Set = a.Set.Merge(b.Set);
        a.Send("hgetall k").ShouldBe(["n", "5"]);
    }

    // The entries share one payload, so the value takes little memory.
    [Fact]
    public void A_full_value_refuses_growth_and_copies_but_allows_removals()
    {
        var content = new ValueContent(Owner.Bytes($"'{new string('v', 1 << 20)}'"), null, Owner.Start);
        DotView map = new DotView(EntryTree.Empty)[Part.Map];
        VersionedValue[] entries = [.. Enumerable.Range(100, 512)
            .Select(name => new VersionedValue(new Dot(1, 1), content) { Path = map[Owner.Bytes($"{name}")][Part.Register].Path })];
        var set = new SiblingSet(VersionVector.Of(new Dot(1, 1)), entries);
        var key = new PagedKey(PageShape.Default) { Set = set, SizeMax = new(4_000_000, 512 << 20) };

        new PagedKey(PageShape.Default) { Set = set }.Update("{'op':'set','path':'/a','value':1}").ShouldBeNull();
        key.Update("{'op':'set','path':'/a','value':1}")!.Detail.ShouldContain("4000000 entries of 536870912 bytes");
        key.Update("{'op':'copy','from':'','path':'/a'}")!.Code.ShouldBe(KvErrorCode.ValueTooLarge);
        key.Send("hdel k 100", "hset k a 1", "hlen k").ShouldBe(["1", "1", "512"]);
    }

    // It changes its direction, so that both ends get new positions.
    private static void PassThroughQueue(int elements)
    {
        PagedKey key = new PagedKey(PageShape.Default).Fill("rpush", "e", 10);
        (long bytes, string batch) = (key.Set.Entries.Bytes, string.Concat(Enumerable.Repeat(" e", Collection.SmallCountMax)));
        for (int round = 0; round * Collection.SmallCountMax < elements || round % 2 == 0; round++)
        {
            key.Send((round % 2 == 0 ? "rpush k" : "lpush k") + batch);
            key.Send($"{(round % 2 == 0 ? "lpop" : "rpop")} k {Collection.SmallCountMax}");
            key.Set.Entries.Bytes.ShouldBeLessThan(bytes * 3 / 2);
        }

        (key.Set.Entries.Count, key.Set.Entries.Bytes, key.Set.Plain.Length).ShouldBe((11, bytes, 1));
    }

    private void Measure(PagedKey key, string operations)
    {
        foreach (string operation in operations.Split(';'))
        {
            (SiblingSet before, key.Now) = (key.Set, key.Now + 10);
            key.Pages.Unload(before.Entries);
            Run();
            (int leaves, key.Set, long allocated) = (key.Pages.Loads, before, GC.GetAllocatedBytesForCurrentThread());
            Run();
            allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
            output.WriteLine($"{operation}: {leaves} leaves, {allocated} bytes");
            leaves.ShouldBeLessThanOrEqualTo(LeavesMax, operation);
            allocated.ShouldBeLessThan(AllocatedBytesMax, operation);

            void Run() => (operation[0] == '{' ? key.Update(operation)?.Detail : key.Send(operation).FirstOrDefault(line => line[0] == '-'))
                .ShouldBeNull(operation);
        }

        key.Value.ShouldBeNull();
    }
}

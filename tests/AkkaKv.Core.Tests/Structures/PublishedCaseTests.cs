using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>The scenarios of riak_dt's tests, of the Fugue paper, and of the appendices of RFC 6902 and RFC 7396.</summary>
public sealed class PublishedCaseTests
{
    private readonly Owner _a = new(1);
    private readonly Owner _b = new(2);
    private readonly Owner _c = new(3);

    // riak_dt_orswot: disjoint_merge_test.
    [Fact]
    public void A_removal_survives_the_merge_with_a_set_that_has_seen_more()
    {
        _a.Run(new Update().Include("", "bar"));
        _b.Run(new Update().Include("", "baz"));
        _b.Merge(_a.Set);
        _a.Run(new Update().Exclude("", "bar"));

        Owner.Sync(_a, _b).ShouldBe("{'$set':['baz']}");
    }

    // riak_dt_orswot and riak_dt_map: present_but_removed_test.
    [Theory]
    [InlineData("{'op':'include','path':'','values':['Z']}", "{'op':'exclude','path':'','values':['Z']}", "{'$set':[]}")]
    [InlineData("{'op':'set','path':'/X','value':'A'}", "{'op':'remove','path':'/X'}", "{}")]
    [InlineData("{'op':'enable','path':''}", "{'op':'disable','path':''}", "{'$flag':false}")]
    public void An_element_that_both_sides_hold_is_gone_when_each_has_removed_the_addition_of_the_other(string add, string remove, string rest)
    {
        _a.Run($"[{add}]");
        _c.Merge(_a.Set);
        _a.Run($"[{remove}]");
        _b.Run($"[{add}]");
        _a.Merge(_b.Set);
        _b.Run($"[{remove}]");

        Owner.Sync(_a, _c, _b).ShouldBe(rest);
    }

    // riak_dt_map: clock_test and remfield_test.
    [Theory]
    [InlineData(true, "{'X':{'$set':['1','2']}}")]
    [InlineData(false, "{'X':{'$set':['2']}}")]
    public void A_field_that_was_removed_and_written_again_keeps_only_concurrent_additions(bool addsConcurrently, string merged)
    {
        _a.Run(new Update().Include("/X", "0"));
        _b.Merge(_a.Set);
        if (addsConcurrently)
            _b.Run(new Update().Include("/X", "1"));
        _a.Run(new Update().Exclude("/X", "0"));
        _a.Run(new Update().Unset("/X"));
        _a.Run(new Update().Include("/X", "2"));

        Owner.Sync(_a, _b).ShouldBe(merged);
    }

    // riak_dt defers such a removal. Here the owner declines it, and the coordinator asks the next one.
    [Fact]
    public void A_removal_with_a_context_removes_only_what_was_read_and_needs_an_owner_that_has_it()
    {
        _a.Run(new Update().Include("", "a"));
        VersionVector read = _a.Set.Seen;
        _a.Run(new Update().Include("", "a"));

        _b.Write(new Update().Exclude("", "a").ToPut(), read).Refusal!.Retryable.ShouldBeTrue();
        _a.Run(new Update().Exclude("", "a"), read).ShouldBe("[0]");

        _a.Value.ShouldBe("{'$set':['a']}");
    }

    // riak_dt_pncounter, value_test and query_test: each string has the changes of one actor.
    [Theory]
    [InlineData(4, "1", "13 -10", "1", "-1")]
    [InlineData(0, "3 -3", "1 -1", "1 -1")]
    [InlineData(75, "50", "50", "-15", "-10")]
    public void A_counter_is_the_sum_of_the_changes_of_all_actors(int sum, params string[] actors)
    {
        Owner[] owners = [.. actors.Select((_, index) => new Owner((ulong)index + 1))];
        foreach ((Owner owner, string changes) in owners.Zip(actors))
            Array.ForEach(changes.Split(' '), by => owner.Run(new Update().Increment("", long.Parse(by))));

        Owner.Sync(owners).ShouldBe($"{{'$counter':{sum}}}");
    }

    // riak_dt_pncounter, usage_test: both sides hold an outdated total of the other.
    [Fact]
    public void A_merge_of_counters_takes_the_latest_total_of_each_actor()
    {
        (Owner third, Owner fourth, Owner fifth) = (new(3), new(4), new(5));
        _a.Run(new Update().Increment("", 2));
        _b.Run(new Update().Increment(""));
        Continue(fourth, 1, _a, _b);
        Continue(third, 3, _b);
        Continue(_a, 1, fourth);
        Continue(fifth, -2, _a);
        Continue(_b, -1, third);

        Owner.Sync(fifth, _b).ShouldBe("{'$counter':5}");

        static void Continue(Owner actor, long by, params Owner[] after)
        {
            Array.ForEach(after, other => actor.Merge(other.Set));
            actor.Run(new Update().Increment("", by));
        }
    }

    // Almeida and Baquero, "The problem with embedded CRDT counters and a solution", 2016: Riak's counter would come back as 5.
    [Fact]
    public void A_removed_counter_comes_back_with_only_the_concurrent_increment()
    {
        _a.Run(new Update().Increment("/n", 2));
        _b.Merge(_a.Set);
        _b.Run(new Update().Unset("/n"));
        _a.Run(new Update().Increment("/n", 3));

        Owner.Sync(_a, _b).ShouldBe("{'n':{'$counter':3}}");
    }

    // Fugue, section 2: forward and backward runs at one place. Each seed has another list, and orders the writers differently.
    [Theory]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public void Concurrent_runs_do_not_interleave(bool isFirstBackward, bool isSecondBackward)
    {
        for (int seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            Owner[] owners = [new(1), new(2), new(3)];
            for (int length = 0, wanted = random.Next(6); length < wanted; length++)
            {
                owners[random.Next(3)].Run(length == 0 ? new Update().Push("", ".") : new Update().Insert($"/{random.Next(length + 1)}", "."));
                Owner.Sync(owners);
            }

            random.Shuffle(owners);
            int index = random.Next(TextOf(owners[0].Value ?? "[]").Length + 1);
            Type(owners[0], index, "eggs", isFirstBackward);
            Type(owners[1], index, "bread", isSecondBackward);

            TextOf(Owner.Sync(owners)!).Trim('.').ShouldBeOneOf(["eggsbread", "breadeggs"], $"seed {seed}");
        }
    }

    // Fugue, appendix A: the backward interleaving of Yjs, in which one run has two writers.
    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(3, 2, 1)]
    [InlineData(2, 1, 3)]
    public void A_backward_run_of_two_writers_does_not_interleave(ulong first, ulong other, ulong second)
    {
        (Owner one, Owner two, Owner three) = (new(first), new(other), new(second));
        three.Run(new Update().Push("", "b"));
        one.Merge(three.Set);
        one.Run(new Update().Insert("/0", "a"));
        two.Run(new Update().Push("", "x"));

        TextOf(Owner.Sync(one, two, three)!).ShouldBeOneOf("abx", "xab");
    }

    [Theory]
    [InlineData("{'foo':'bar'}", "{'op':'add','path':'/baz','value':'qux'}", "{'baz':'qux','foo':'bar'}")]
    [InlineData("{'foo':['bar','baz']}", "{'op':'add','path':'/foo/1','value':'qux'}", "{'foo':['bar','qux','baz']}")]
    [InlineData("{'baz':'qux','foo':'bar'}", "{'op':'remove','path':'/baz'}", "{'foo':'bar'}")]
    [InlineData("{'foo':['bar','qux','baz']}", "{'op':'remove','path':'/foo/1'}", "{'foo':['bar','baz']}")]
    [InlineData("{'baz':'qux','foo':'bar'}", "{'op':'replace','path':'/baz','value':'boo'}", "{'baz':'boo','foo':'bar'}")]
    [InlineData("{'foo':{'bar':'baz','waldo':'fred'},'qux':{'corge':'grault'}}", "{'op':'move','from':'/foo/waldo','path':'/qux/thud'}",
        "{'foo':{'bar':'baz'},'qux':{'corge':'grault','thud':'fred'}}")]
    [InlineData("{'foo':['all','grass','cows','eat']}", "{'op':'move','from':'/foo/1','path':'/foo/3'}", "{'foo':['all','cows','eat','grass']}")]
    [InlineData("{'baz':'qux','foo':['a',2,'c']}", "{'op':'test','path':'/baz','value':'qux'},{'op':'test','path':'/foo/1','value':2.0}",
        "{'baz':'qux','foo':['a',2,'c']}")]
    [InlineData("{'baz':'qux'}", "{'op':'test','path':'/baz','value':'bar'}", null)]
    [InlineData("{'foo':'bar'}", "{'op':'add','path':'/child','value':{'grandchild':{}}}", "{'child':{'grandchild':{}},'foo':'bar'}")]
    [InlineData("{'foo':'bar'}", "{'op':'add','path':'/baz','value':'qux','xyz':123}", "{'baz':'qux','foo':'bar'}")]
    [InlineData("{'foo':'bar'}", "{'op':'add','path':'/baz/bat','value':'qux'}", null)]
    [InlineData("{'foo':'bar'}", "{'op':'add','path':'/baz','value':'qux','op':'remove'}", null)]
    [InlineData("{'/':9,'~1':10}", "{'op':'test','path':'/~01','value':10}", "{'/':9,'~1':10}")]
    [InlineData("{'/':9,'~1':10}", "{'op':'test','path':'/~01','value':'10'}", null)]
    [InlineData("{'foo':['bar']}", "{'op':'add','path':'/foo/-','value':['abc','def']}", "{'foo':['bar',['abc','def']]}")]
    [InlineData("{'a':[1]}", "{'op':'copy','from':'/a','path':'/b'},{'op':'replace','path':'/b/0','value':2}", "{'a':[1],'b':[2]}")]
    [InlineData("{'a':[1]}", "{'op':'add','path':'/b','value':1},{'op':'add','path':'/a/2','value':2}", null)]
    [InlineData("{'a':{}}", "{'op':'move','from':'/a','path':'/a/b'}", null)]
    public void A_JSON_Patch_gives_the_result_of_its_RFC_or_changes_nothing(string before, string operations, string? after)
    {
        _a.Put(before);

        KvError? refusal = _a.Try($"[{operations}]").Refusal;

        (refusal is null, _a.Value).ShouldBe((after is not null, after ?? before));
    }

    [Theory]
    [InlineData("{'a':'b'}", "{'a':'c'}", "{'a':'c'}")]
    [InlineData("{'a':'b'}", "{'b':'c'}", "{'a':'b','b':'c'}")]
    [InlineData("{'a':'b'}", "{'a':null}", "{}")]
    [InlineData("{'a':'b','b':'c'}", "{'a':null}", "{'b':'c'}")]
    [InlineData("{'a':['b']}", "{'a':'c'}", "{'a':'c'}")]
    [InlineData("{'a':'c'}", "{'a':['b']}", "{'a':['b']}")]
    [InlineData("{'a':{'b':'c'}}", "{'a':{'b':'d','c':null}}", "{'a':{'b':'d'}}")]
    [InlineData("{'a':[{'b':'c'}]}", "{'a':[1]}", "{'a':[1]}")]
    [InlineData("['a','b']", "['c','d']", "['c','d']")]
    [InlineData("{'a':'b'}", "['c']", "['c']")]
    [InlineData("{'a':'foo'}", "null", "null")]
    [InlineData("{'a':'foo'}", "'bar'", "'bar'")]
    [InlineData("{'e':null}", "{'a':1}", "{'a':1,'e':null}")]
    [InlineData("[1,2]", "{'a':'b','c':null}", "{'a':'b'}")]
    [InlineData("{}", "{'a':{'bb':{'ccc':null}}}", "{'a':{'bb':{}}}")]
    public void A_JSON_Merge_Patch_gives_the_result_of_its_RFC(string before, string patch, string after)
    {
        _a.Put(before);

        _a.Run($"[{{'op':'merge','path':'','value':{patch}}}]");

        _a.Value.ShouldBe(after);
    }

    private static string TextOf(string list) => string.Concat(JsonNode.Parse(Owner.Bytes(list))!.AsArray().Select(letter => (string?)letter));

    private static void Type(Owner owner, int index, string word, bool isBackward)
    {
        if (owner.Value is null)
            owner.Run(new Update().Set("", new JsonArray()));
        for (int typed = 0; typed < word.Length; typed++)
            owner.Run(new Update().Insert($"/{(isBackward ? index : index + typed)}", $"{word[isBackward ? ^(typed + 1) : typed]}"));
    }
}

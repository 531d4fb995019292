using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Registers;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>Every operation on every kind of value builds on it, keeps it, or is refused, unless its purpose is to remove it.</summary>
public sealed class UpdateTableTests
{
    // Each value has 700 in it, or 701 after an increment.
    private static readonly Dictionary<string, PutRequest[]> Values = new(StringComparer.Ordinal)
    {
        ["absent"] = [],
        ["text"] = [Plain("700", "text/plain")],
        ["json"] = [Plain("{'n':700}", "application/json")],
        ["siblings"] = [Plain("700", null), Plain("a700", null)],
        ["mixed"] = [Plain("700", null), Structured("{'n':700}")],
        ["number"] = [Structured("700")],
        ["fraction"] = [Structured("700.5")],
        ["string"] = [Structured("'700'")],
        ["counter"] = [Structured("{'$counter':700}")],
        ["set"] = [Structured("{'$set':['700']}")],
        ["list"] = [Structured("[700]")],
        ["map"] = [Structured("{'n':700}")],
        ["conflict"] = [Structured("{'$conflict':['700',{'$flag':true}]}")],
    };

    /// <summary>An operation, and the kinds of values that it is meant to remove; * for all.</summary>
    public static TheoryData<string, string> Operations => new()
    {
        { "'add','path':'','value':1", "*" },
        { "'add','path':'/x','value':1", "" },
        { "'remove','path':''", "*" },
        { "'remove','path':'/n'", "map mixed" },
        { "'replace','path':'','value':1", "*" },
        { "'replace','path':'/n','value':1", "map mixed" },
        { "'move','from':'/n','path':'/x'", "" },
        { "'copy','from':'/n','path':'/x'", "" },
        { "'test','path':'','value':700", "" },
        { "'set','path':'','value':1", "*" },
        { "'set','path':'/x','value':1", "" },
        { "'set','path':'/n/x','value':1", "" },
        { "'unset','path':''", "*" },
        { "'unset','path':'/x'", "" },
        { "'merge','path':'','value':{'x':1}", "number fraction string counter set list conflict" }, // RFC 7396, section 2
        { "'merge','path':'/x','value':{'x':1}", "" },
        { "'increment','path':''", "" },
        { "'increment','path':'/n'", "" },
        { "'reset','path':''", "number fraction counter" },
        { "'include','path':'','values':['x']", "" },
        { "'exclude','path':'','values':['x']", "" },
        { "'enable','path':''", "" },
        { "'disable','path':'/n'", "" },
        { "'push','path':'','values':[1]", "" },
        { "'pop','path':''", "list" },
        { "'splice','path':'','length':1,'ranges':[[0,0,1]]", "" },
        { "'expire','path':'','ttl':'1h'", "" },
        { "'expire','path':'','ttl':'1h'},{'op':'increment','path':''", "" },
    };

    [Theory]
    [MemberData(nameof(Operations))]
    public void An_update_of_an_ordinary_key_discards_no_value(string operation, string removes)
    {
        foreach ((string kind, PutRequest[] values, bool hasRead) in
            Values.SelectMany(one => new[] { (one.Key, one.Value, false), (one.Key, one.Value, true) }))
        {
            var owner = new Owner(1);
            Array.ForEach(values, value => owner.Write(value, VersionVector.Empty).Refusal.ShouldBeNull());
            (string plain, string? before) = (PlainOf(owner), owner.Value);

            KvError? refusal = owner.Write(UpdateOf(operation), hasRead ? owner.Set.Seen : null).Refusal;

            PlainOf(owner).ShouldBe(plain, kind);
            Check(kind, removes, before ?? "", owner.Value ?? "", refusal);
        }

        static string PlainOf(Owner owner) => string.Join(
            ' ', owner.Set.WithoutEntries().WithoutHidden(owner.Now).Values.ToArray().Select(one => Owner.Text(one.Content.Payload)));
    }

    [Theory]
    [MemberData(nameof(Operations))]
    public void An_update_of_a_strong_key_discards_no_value(string operation, string removes)
    {
        var world = new TestWorld(votes: true, isFounded: true);
        foreach ((string kind, PutRequest[] values) in Values.Where(one => one.Value.Length < 2))
        {
            Array.ForEach(values, value => Write(value).ShouldBeNull());
            string before = world.Read(1, kind);

            KvError? refusal = Write(UpdateOf(operation));

            Check(kind, removes, before, world.Read(2, kind), refusal);

            KvError? Write(PutRequest put) =>
                world.Execute(0, RegisterWorld.Step(StepKind.Put, kind) with { Value = put.Value, ContentType = put.ContentType }).Error;
        }
    }

    [Theory]
    [InlineData("{'n':5}", "'increment','path':'/n'", "[6]", "{'n':{'$counter':6}}")]
    [InlineData("-5.0e1", "'increment','path':''", "[-49]", "{'$counter':-49}")]
    [InlineData("5.5", "'increment','path':''", "", "5.5")]
    [InlineData("9223372036854775807", "'increment','path':''", "", "9223372036854775807")]
    [InlineData("{'$conflict':[5,7]}", "'increment','path':''", "", "{'$conflict':[5,7]}")]
    [InlineData("5", "'reset','path':''", "[null]", "{'$counter':0}")]
    [InlineData("false", "'enable','path':''", "[null]", "{'$flag':true}")]
    [InlineData("true", "'disable','path':''", "[null]", "{'$flag':false}")]
    [InlineData("{'$$set':1}", "'replace','path':'/$$set','value':2", "[null]", "{'$$set':2}")]
    [InlineData("{'$$set':1}", "'replace','path':'/$set','value':2", "[null]", "{'$$set':2}")]
    [InlineData("{'$$set':[]}", "'add','path':'/$$set/-','value':2", "[null]", "{'$$set':[2]}")]
    [InlineData("{'$$flag':1}", "'increment','path':'/$$flag'", "[2]", "{'$$flag':{'$counter':2}}")]
    [InlineData("{'$$flag':1}", "'unset','path':'/$$flag'", "[null]", "{}")]
    [InlineData("{'$$flag':1,'$$$flag':1}", "'set','path':'/$$flag','value':2", "[null]", "{'$$$flag':2,'$$flag':1}")]
    public void An_operation_builds_on_the_JSON_that_a_read_shows(string value, string operation, string results, string expected)
    {
        Owner owner = Owner.Three(value).A;

        (Owner.Text(owner.Write(UpdateOf(operation), null).Results), owner.Value).ShouldBe((results, expected));
    }

    [Fact]
    public void A_number_that_several_owners_increment_concurrently_counts_once()
    {
        (Owner a, Owner b, Owner c) = Owner.Three("100");
        a.Run(new Update { Id = "twice" }.Increment("", 1));
        b.Run(new Update { Id = "twice" }.Increment("", 1));
        c.Run(new Update().Increment("", 10));
        Owner.Sync(a, b, c).ShouldBe("{'$counter':111}");

        a.Run(new Update().Reset(""));
        c.Run(new Update().Increment("", 2));
        Owner.Sync(a, b, c).ShouldBe("{'$counter':2}");

        a.Run(new Update().Set("", 50).Increment(""));
        c.Run(new Update().Increment("", 3));
        Owner.Sync(a, b, c).ShouldBe("{'$counter':54}");
    }

    private static void Check(string kind, string removes, string before, string after, KvError? refusal)
    {
        if (refusal is not null)
            (refusal.Code, after).ShouldBe((KvErrorCode.UpdateFailed, before), kind);
        else
            Regex.IsMatch(after, "70[01]").ShouldBe(before != "" && removes != "*" && !removes.Split(' ').Contains(kind), $"{kind}: {after}");
    }

    private static PutRequest UpdateOf(string operation) => Plain($"[{{'op':{operation}}}]", ContentTypes.Update);

    private static PutRequest Plain(string value, string? type) => new(Owner.Bytes(value), type);

    private static PutRequest Structured(string value) => Plain(value, ContentTypes.Structured);
}

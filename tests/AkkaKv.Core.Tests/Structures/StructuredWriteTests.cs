using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

public sealed class StructuredWriteTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly Owner _a = new(1);
    private readonly Owner _b = new(2);

    // The example of docs/concepts/structures.md.
    [Fact]
    public void A_cart_that_is_edited_in_two_halves_of_a_network_keeps_both_edits()
    {
        (Owner left, Owner right, _) = Owner.Three("{'items':{'$set':['milk','tea']},'visits':{'$counter':10},'address':{'city':'Oslo'},'notes':[]}");

        left.Run(new Update().Exclude("/items", "milk", "tea").Include("/items", "eggs").Increment("/visits", 2)
            .Set("/address/city", "Bergen").Set("/address/zip", 5003).Push("/notes", "ring").Push("/notes", "twice"));
        right.Run(new Update().Include("/items", "milk").Reset("/visits").Increment("/visits")
            .Set("/address/city", "Molde").Push("/notes", "no").Push("/notes", "bag"));

        Owner.Sync(left, right).ShouldBe("{'address':{'city':{'$conflict':['Bergen','Molde']},'zip':5003},'items':{'$set':['eggs','milk']},"
            + "'notes':['ring','twice','no','bag'],'visits':{'$counter':3}}");
    }

    [Fact]
    public void Operations_return_their_results() =>
        _a.Run(new Update().Increment("/n", 5).Increment("/n", -7).Include("/s", "a", "a", "b").Exclude("/s", "a", "z").Push("/l", null)
            .Push("/l", 1, front: true).Pop("/l").Pop("/none").Enable("/f")).ShouldBe("[5,-2,2,1,1,2,[null],[],null]");

    [Fact]
    public void An_element_that_is_moved_twice_and_changed_concurrently_appears_once_with_the_change()
    {
        (Owner a, Owner b, Owner c) = Owner.Three("[{'n':1},2,3]");

        a.Run(new Update().Move("/0", "/1"));
        b.Run(new Update().Move("/0", "/2"));
        c.Run(new Update().Set("/0/n", 9));

        Owner.Sync(a, b, c).ShouldBe("[2,3,{'n':9}]");
    }

    [Fact]
    public void A_plain_value_and_a_structured_one_are_siblings_until_a_write_covers_both()
    {
        _a.Run(new Update().Increment(""));
        _a.Write(new PutRequest("plain"u8.ToArray()), VersionVector.Empty).Siblings.ShouldBe(2);
        _a.Try("[{'op':'increment','path':''}]").Siblings.ShouldBe(2);

        _a.Write(new PutRequest("new"u8.ToArray()), _a.Set.Seen).Siblings.ShouldBe(1);

        SiblingSetCodec.Encode(_a.Set).Span[0].ShouldBe(SiblingSetCodec.Format);
    }

    [Fact]
    public void An_update_of_a_plain_value_is_refused()
    {
        _a.Write(new PutRequest("{}"u8.ToArray(), "application/json"), VersionVector.Empty);

        _a.Try("[{'op':'set','path':'/a','value':1}]").Refusal.ShouldBe(UpdateErrors.BesidePlainValue());
        _a.Try("[{'op':'unset','path':'/a'}]").Refusal.ShouldBe(UpdateErrors.BesidePlainValue());
    }

    [Fact]
    public void A_delete_keeps_only_what_it_has_not_seen_and_a_key_without_a_value_can_be_reaped()
    {
        (Owner a, Owner b, _) = Owner.Three("{'n':{'$counter':10},'s':{'$set':['old']}}");
        b.Delete(b.Set.Seen);
        IsDead(b).ShouldBeTrue();
        a.Run(new Update().Increment("/n").Include("/s", "new"));

        Owner.Sync(a, b).ShouldBe("{'n':{'$counter':1},'s':{'$set':['new']}}");
        IsDead(a).ShouldBeFalse();
        a.Run(new Update { Id = "x" }.Unset(""));
        (a.Value, IsDead(a)).ShouldBe((null, true));
    }

    [Fact]
    public void A_value_expires_with_its_earlier_parts_and_not_with_later_ones()
    {
        _a.Run(new Update().Set("/kept", 1).Increment("/n", 5).Expire("/n", Minute));
        _a.Value.ShouldBe("{'kept':1,'n':{'$expires':'2027-01-15T08:01:00Z','$value':{'$counter':5}}}");
        _a.Run(new Update().Expire("", 2 * Minute));

        _a.Now += 60_000;
        _a.Value.ShouldBe("{'kept':1}");
        _b.Now = _a.Now += 60_000;
        (_a.Value, IsDead(_a)).ShouldBe((null, true));
        _b.Run(new Update().Set("/later", 2));

        Owner.Sync(_a, _b).ShouldBe("{'later':2}");
        IsDead(_a).ShouldBeFalse();
    }

    [Fact]
    public void An_expiry_can_be_removed_and_an_expired_field_is_not_imported()
    {
        _a.Run(new Update().Include("", "a").Expire("", Minute).Expire("", null));
        _a.Now += 600_000;
        _a.Value.ShouldBe("{'$set':['a']}");

        _a.Put("{'a':{'$expires':'2020-01-01T00:00:00Z','$value':1}}");
        _a.Value.ShouldBe("{}");
    }

    [Fact]
    public void A_clock_that_is_far_ahead_neither_removes_nor_sets_expiring_values()
    {
        _a.Run(new Update().Set("/a", 1).Expire("/a", Minute));
        (_a.Now, _a.IsClockAhead) = (Owner.Start + 600_000, true);

        _a.Run(new Update().Set("/b", 2));
        _a.Try("[{'op':'expire','path':'','ttl':'1s'}]").Refusal!.Code.ShouldBe(KvErrorCode.NotReady);
        _a.Try("[{'op':'move','from':'/a','path':'/c'}]").Refusal!.Code.ShouldBe(KvErrorCode.NotReady);

        _a.Now = Owner.Start;
        _a.Value!.ShouldContain("'$value':1");
    }

    [Fact]
    public void An_update_with_an_id_takes_effect_once_also_when_two_owners_run_it()
    {
        (Owner a, Owner b) = (new(1) { BytesMax = 1000 }, new(2) { BytesMax = 1000 });
        Update update = new Update { Id = "order-1" }.Increment("/n", 5).Push("/l", "x");
        a.Run(update).ShouldBe("[5,1]");
        a.Run(update).ShouldBe("[5,1]");
        b.Run(update);

        Owner.Sync(a, b).ShouldBe("{'l':['x'],'n':{'$counter':5}}");
        a.Now = b.Now += 3_600_000;
        a.Run(new Update().Increment("/n"));
        b.Run(new Update().Increment("/n"));
        Owner.Sync(a, b).ShouldBe("{'l':['x'],'n':{'$counter':7}}");
    }

    [Fact]
    public void An_increment_that_ran_twice_is_gone_when_one_copy_was_reset()
    {
        Update update = new Update { Id = "1" }.Increment("", 5);
        _a.Run(update);
        _a.Run(new Update().Reset(""));
        _b.Run(update);

        Owner.Sync(_a, _b).ShouldBe("{'$counter':0}");
    }

    [Fact]
    public void A_counter_in_an_element_that_two_owners_have_pushed_appears_once()
    {
        Update update = new Update { Id = "1" }.Push("", JsonNode.Parse("""{"name":"x","quantity":{"$counter":5}}"""));
        _a.Run(update);
        _b.Run(update);

        Owner.Sync(_a, _b).ShouldBe("[{'name':'x','quantity':{'$counter':5}}]");
    }

    [Fact]
    public void A_write_that_has_read_only_a_part_of_a_counter_is_refused()
    {
        _a.Run(new Update().Increment("/n", 100));
        (string value, VersionVector read) = (_a.Value!, _a.Set.Seen);
        _a.Run(new Update().Increment("/n"));
        PutRequest[] writes =
        [
            new(Owner.Bytes(value), ContentTypes.Structured), new("plain"u8.ToArray()), new Update().Unset("/n").ToPut(),
            new Update().Reset("/n").ToPut(),
        ];

        writes.Select(write => _a.Write(write, read).Refusal?.Code).ShouldAllBe(code => code == KvErrorCode.UpdateFailed);
        _a.Value.ShouldBe("{'n':{'$counter':101}}");
    }

    [Fact]
    public void A_whole_value_that_is_written_twice_is_not_added_to_itself()
    {
        var put = new PutRequest(Owner.Bytes("[1]"), ContentTypes.Structured);
        _a.Write(put, VersionVector.Empty);

        _a.Write(put, VersionVector.Empty).Refusal!.Detail.ShouldContain("does not cover");
    }

    [Fact]
    public void A_clock_that_jumps_forward_does_not_drop_the_few_ids_of_a_key()
    {
        _a.Run(new Update { Id = "x" }.Increment(""));
        _a.Now += 86_400_000;
        _a.Run(new Update { Id = "x" }.Increment("")).ShouldBe("[1]");
    }

    [Fact]
    public void A_lagging_owner_declines_a_write_that_would_erase_an_id()
    {
        (Owner a, Owner b, _) = Owner.Three("{}");
        a.Run(new Update { Id = "1" }.Increment("/n"));

        b.Write(new PutRequest("plain"u8.ToArray()), a.Set.Seen).Refusal!.Retryable.ShouldBeTrue();
    }

    [Fact]
    public void An_expiry_that_has_passed_on_its_way_to_the_owner_still_removes_the_value()
    {
        DateTimeOffset passed = DateTimeOffset.FromUnixTimeMilliseconds(Owner.Start - 5);
        _a.Write(new Update().Increment("").ToPut() with { ExpiresAt = passed }, null);
        _b.Put("{'$expires':'2020-01-01T00:00:00Z','$value':1}");

        _a.Now++;
        (_a.Value, IsDead(_a), IsDead(_b)).ShouldBe((null, true, true));
    }

    [Fact]
    public void A_key_that_two_removals_have_emptied_together_can_be_reaped()
    {
        _a.Run(new Update().Include("", "a"));
        _b.Run(new Update().Include("", "b"));
        (VersionVector ofA, VersionVector ofB) = (_a.Set.Seen, _b.Set.Seen);
        Owner.Sync(_a, _b);
        _a.Run(new Update().Set("", 1).Unset(""), ofA);
        _b.Run(new Update().Set("", 1).Unset(""), ofB);

        (Owner.Sync(_a, _b), IsDead(_a)).ShouldBe((null, true));
    }

    [Fact]
    public void A_key_returns_to_format_1_when_a_plain_value_has_outlived_its_ids()
    {
        _a.Run(new Update { Id = "1" }.Increment(""));
        _a.Write(new PutRequest("one"u8.ToArray()), null);
        _a.Now += 3_600_000;

        _a.Write(new PutRequest("two"u8.ToArray()), null).Set.HasPaths.ShouldBeFalse();
    }

    [Fact]
    public void A_moved_field_keeps_its_expiry()
    {
        _a.Run(new Update().Set("/a", 1).Expire("/a", Minute).Move("/a", "/b"));

        _a.Now += 60_000;
        _a.Value.ShouldBe("{}");
    }

    [Fact]
    public void Nested_expiries_and_many_writers_leave_little_bookkeeping()
    {
        string counters = "{" + string.Join(',', Enumerable.Range(0, 40).Select(name => $"'{name}':{{'$counter':1}}")) + "}";
        _a.Put(Enumerable.Range(10, 30).Aggregate(
            $"{{'{new string('n', 3_000)}':{counters}}}", (inner, day) => $"{{'$expires':'2028-01-01T00:00:{59 - day}Z','$value':{{'a':{inner}}}}}"));
        _b.Merge(_a.Set);
        _b.Now = _a.Now += 1000L * 86_400 * 1000;
        _b.Delete(_b.Set.Seen);

        for (int round = 0; round < 100; round++)
        {
            Owner.Sync(_a, _b);
            (round % 2 == 0 ? _a : _b).Put(counters);
            _b.Now = ++_a.Now;
        }

        _b.Set.Count.ShouldBeLessThan(400);
    }

    [Fact]
    public void Ids_have_a_limit_of_their_own_and_do_not_block_a_full_queue()
    {
        var small = new Owner(1) { BytesMax = 1000, Adjust = write => write with { IdBytesMax = 500 } };
        small.Run(new Update().Push("", new string('a', 900)));
        small.Run(new Update { Id = "pop" }.Pop(""));
        while (small.Write(new Update { Id = $"{small.Set.Count}" }.Push("", 1).Pop("").ToPut(), null).Refusal is null)
            small.Set.Count.ShouldBeLessThan(100);

        small.Write(new Update { Id = "x" }.Pop("").ToPut(), null).Refusal!.Code.ShouldBe(KvErrorCode.Busy);
        small.Run(new Update().Push("", 1));
        small.Now += (long)Update.IdLifetime.TotalMilliseconds + 1;
        small.Run(new Update { Id = "x" }.Pop("")).ShouldBe("[[1]]");
    }

    [Fact]
    public void A_queue_and_a_counter_stay_small_however_often_their_writer_changes()
    {
        Owner[] owners = [_b, new(3), _a];
        for (int round = 0; round < 3000; round++)
        {
            Owner owner = owners[round % 3];
            owner.Merge(owners[(round + 2) % 3].Set);
            owner.Now += round * 1000L * 60;
            owner.Run(new Update().Push("/q", round).Push("/r", round, front: true).Increment("/n"));
            if (round >= 2)
                owner.Run(new Update().Pop("/q", front: true).Pop("/r")).ShouldBe($"[[{round - 2}],[{round - 2}]]");
            SiblingSetCodec.Encode(owner.Set).Length.ShouldBeLessThan(2_000);
        }
    }

    [Fact]
    public void A_small_update_cannot_make_a_huge_value()
    {
        _a.Put("{'a':[1,2,3]}");
        string doubling = string.Join(',', Enumerable.Range(0, 30).Select(round => $"{{'op':'copy','from':'','path':'/{round}'}}"));

        _a.Try($"[{doubling}]").Refusal!.Code.ShouldBe(KvErrorCode.ValueTooLarge);
    }

    [Theory]
    [InlineData("", "must be JSON")]
    [InlineData("{'op':'increment','path':''}", "must be an array")]
    [InlineData("{'id':7,'operations':[]}", "must be an array")]
    [InlineData("[7]", "Operation 0: \"op\" must be one of")]
    [InlineData("[{'op':'incr','path':''}]", "found \"incr\"")]
    [InlineData("[{'op':'increment','path':'n'}]", "must be a JSON Pointer")]
    [InlineData("[{'op':'increment','path':'/~2'}]", "must be a JSON Pointer")]
    [InlineData("[{'op':'increment','path':'','value':5}]", "may have only op, path, by; found \"value\"")]
    [InlineData("[{'op':'increment','path':'','by':1.5}]", "a whole number")]
    [InlineData("[{'op':'include','path':'','values':[1]}]", "of strings")]
    [InlineData("[{'op':'expire','path':''}]", "\"ttl\" must be null or")]
    [InlineData("[{'op':'set','path':'','value':'\\ud800'}]", "must be JSON")]
    [InlineData("[{'op':'set','path':'','value':{'$counter':1,'a':2}}]", "write \"$$counter\"")]
    [InlineData("[{'op':'set','path':'','value':{'$conflict':[[],[]]}}]", "An object with \"$conflict\"")]
    public void A_malformed_update_says_what_is_required(string body, string text)
    {
        KvError error = _a.Try(body).Refusal.ShouldNotBeNull();

        error.Code.ShouldBe(KvErrorCode.InvalidUpdate);
        error.Detail.ShouldContain(text);
    }

    [Fact]
    public void A_counter_does_not_wrap_around()
    {
        _a.Run(new Update().Increment("", long.MaxValue));
        _b.Run(new Update().Increment("", long.MaxValue));

        _a.Try("[{'op':'increment','path':''}]").Refusal!.Code.ShouldBe(KvErrorCode.UpdateFailed);
        Owner.Sync(_a, _b).ShouldBe("{'$counter':18446744073709551614}");
    }

    [Fact]
    public void Reserved_names_can_be_fields_and_other_names_with_a_dollar_are_unchanged()
    {
        _a.Run(new Update().Set("/$$set", 2).Set("/$set", 1).Set("/$ref", 3).Set("/", 4));

        _a.Value.ShouldBe("{'':4,'$$$set':2,'$ref':3,'$$set':1}");
        Owner.Three(_a.Value).A.Value.ShouldBe(_a.Value);
    }

    [Fact]
    public void The_bytes_of_format_2_never_change()
    {
        _a.Run(new Update().Push("", 7));

        Convert.ToHexStringLower(SiblingSetCodec.Encode(_a.Set).Span).ShouldBe(
            "02010100000000000000010200011002016c00505c18a30100000000011011016c0c010000000000000081018001017200505c18a30100000137");
    }

    // An exception would stop the node.
    [Fact]
    public void No_changed_byte_of_an_update_or_of_a_stored_object_throws()
    {
        Update all = new Update { Id = "i" }.Set("/d", JsonNode.Parse("""{"l":[1e5,{"$flag":true}],"c":{"$conflict":[1,"é",[]]}}"""))
            .Increment("/n", 3).Include("/s", "a").Move("/d/l/0", "/d/l/1").Test("/d/l/1", 100000).Expire("/d", Minute).Push("/d/l", 1)
            .Insert("/d/l/1", 2).Pop("/d/l").Merge("/d", JsonNode.Parse("""{"x":{"y":null}}""")).Move("/d/c", "/e");
        _a.Run(new Update().Increment("/n"));
        _b.Merge(_a.Set);
        _b.Run(new Update().Reset("/n"));
        _b.Run(all);
        (byte[] body, byte[] stored) = (all.ToPut().Value.ToArray(), SiblingSetCodec.Encode(_b.Set).ToArray());
        PutRequest later = new Update().Push("/d/l", 1).Insert("/d/l/1", 2).Increment("/n").Move("/d", "/z").ToPut();
        for (int seed = 0; seed < 8_000; seed++)
        {
            var random = new Random(seed);
            var owner = new Owner(9) { Now = Owner.Start + (seed % 2 * 3_600_000) };
            owner.Write(new PutRequest(Changed(body, random), ContentTypes.Update), null);
            if (SiblingSetCodec.TryDecode(Changed(stored, random), out SiblingSet set) && set.Seen.CounterOf(9) == 0)
                owner.Merge(set);
            Should.NotThrow(() => (owner.Value, IsDead(owner), owner.Write(later, null), owner.Value), $"seed {seed}");
        }
    }

    private static byte[] Changed(byte[] bytes, Random random)
    {
        byte[] changed = [.. bytes];
        changed[random.Next(bytes.Length)] = random.Next(2) == 0 ? bytes[random.Next(bytes.Length)] : (byte)random.Next(256);
        return changed;
    }

    private static bool IsDead(Owner owner) =>
        DeadRule.IsDead(owner.Set, DateTimeOffset.FromUnixTimeMilliseconds(owner.Now + 2), TimeSpan.Zero)
        && !StructuredValue.ExistsAt(owner.Set, ValueContent.LastMillis) && !StructuredValue.HasAnyValue(owner.Set, owner.Now);
}

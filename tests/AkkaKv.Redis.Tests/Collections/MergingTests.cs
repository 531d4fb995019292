using System.Text;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Tests.Structures;

namespace AkkaKv.Redis.Tests.Collections;

/// <summary>The commands of Redis on the store's own types.</summary>
public sealed class MergingTests
{
    private const string Dump = "type k;pexpiretime k;get k;hgetall k;hpexpiretime k fields 3 a $set b/~;lrange k 0 -1;smembers k;zscan k 0";

    private static readonly string[] Forms = """
        incrby k N,hset k F V,hset k F V F V,hdel k F,hincrby k F N,hincrbyfloat k F 0.5,hpexpire k T fields 1 F,hpersist k fields 2 F F,
        rpush k V V,lpush k V,lpop k,rpop k 2,lrem k N V,ltrim k 1 -2,lset k N V,linsert k after V V,lmove k k left right,
        sadd k V V,srem k V,zadd k N F,zadd k inf F,zincrby k N F,zrem k F,zpopmin k,del k,pexpire k T,persist k
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["F"] = ["a", "$set", "b/~", "$sorted", "\"\\xff\"", "''"],
        ["V"] = ["1", "x", "\"\\x00\\xff\"", "base64:AP8=", "''", "é"],
        ["N"] = ["0", "1", "-1", "2", "9223372036854775807"],
        ["T"] = ["5000", "900000"],
    };

    [Theory]
    [InlineData("", "incr k", "incrby k 5", "get k", "$1 6")]
    [InlineData("incrby k 10", "del k", "incrby k 5", "get k", "$1 5")]
    [InlineData("hincrby k n 1;hset k a 1", "hincrby k n 2;hdel k a", "hincrby k n 4;hset k b 2", "hgetall k", "*4 $1 b $1 2 $1 n $1 7")]
    [InlineData("sadd k a b", "srem k a b", "sadd k a c", "smembers k", "*2 $1 a $1 c")]
    [InlineData("rpush k a b", "lpop k;rpush k c", "lpush k d", "lrange k 0 -1", "*3 $1 d $1 b $1 c")]
    [InlineData("zadd k 1 a", "zadd k 3 a 2 b", "zadd k 5 a", "zrange k 0 -1 withscores", "*4 $1 b $1 2 $1 a $1 5")]
    [InlineData("sadd k a b", "srem k a", "srem k b", "exists k;type k", ":0 +none")]
    [InlineData("", "sadd k a", "rpush k b", "type k;scard k", "+structure -WRONGTYPE Operation against a key holding the wrong kind of value")]
    public void The_changes_of_two_primaries_merge(string before, string left, string right, string read, string expected)
    {
        (Owner a, Owner b, _) = Owner.Three();
        if (before.Length > 0)
            a.Send(before);
        Owner.Sync(a, b);

        a.Send(left);
        b.Send(right);
        Owner.Sync(a, b);

        b.Send(read).ShouldBe(expected);
    }

    // The twin never leaves memory, so it has no JSON and no difference.
    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_batch_of_commands_is_stored_as_it_was_in_memory()
    {
        for (int seed = 0; seed < 400; seed++)
        {
            (Random random, Owner owner, KeyState twin) = (new(seed), new(1), new(null, Owner.Start, 1 << 20) { Draw = new Random(seed).Next });
            for (int batches = 0; batches < 30; batches++)
            {
                string batch = string.Join(';', random.GetItems(Forms, random.Next(1, 12))
                    .Select(form => Regex.Replace(form, "[A-Z]", letter => random.GetItems(Choices[letter.Value], 1)[0])));

                owner.Send(batch).ShouldBe(twin.Send(batch), $"seed {seed}: {batch}");
                owner.Send(Dump).ShouldBe(twin.Send(Dump), $"seed {seed}: {batch}");
            }
        }
    }

    [Theory]
    [InlineData("incr k;pexpire k 10", "incr k", "exists k")]
    [InlineData("hincrby k n 1;hset k a 1;hpexpire k 10 fields 1 n", "hincrby k n 1", "hexists k n")]
    public void A_counter_that_expires_between_the_read_and_the_write_does_not_last(string before, string late, string read)
    {
        var owner = new Owner(1);
        owner.Send(before);

        owner.Send(late, meanwhile: () => owner.Now += 20);

        owner.Now += 20;
        owner.Send(read).ShouldBe(":0");
    }

    [Fact]
    public void A_key_that_is_made_and_emptied_in_one_batch_keeps_the_element_of_another_client()
    {
        var owner = new Owner(1);

        owner.Send("rpush k a;lpop k", meanwhile: () => owner.Run(new Update().Push("", "moved")));

        owner.Value.ShouldBe("['moved']");
    }

    [Fact]
    public void Many_fields_of_a_large_hash_get_an_expiry_at_once()
    {
        var owner = new Owner(1);
        owner.Send($"hset k {string.Join(' ', Enumerable.Range(0, 200).Select(name => $"{name} {new string('v', 1000)}"))}");

        owner.Send($"hexpire k 60 fields 100 {string.Join(' ', Enumerable.Range(0, 100))}");

        owner.Send("httl k fields 2 99 100").ShouldBe("*2 :60 :-1");
    }

    [Fact]
    public void A_pop_removes_the_element_that_it_returns_although_another_client_has_pushed()
    {
        var owner = new Owner(1);
        owner.Send("rpush k a b");

        owner.Send("lpop k", meanwhile: () => owner.Run(new Update().Push("", "new", front: true))).ShouldBe("$1 a");

        owner.Value.ShouldBe("['new','b']");
    }

    [Fact]
    public void A_document_is_a_hash_whose_other_fields_keep_their_types()
    {
        Owner owner = Owner.Three("{'n':1.5,'tags':{'$set':['a']},'visits':{'$counter':2}}").A;

        owner.Send("hget k n;hincrby k visits 1;hset k name Ada").ShouldBe("$3 1.5 :3 :1");

        owner.Value.ShouldBe("{'n':1.5,'name':'Ada','tags':{'$set':['a']},'visits':{'$counter':3}}");
    }

    [Fact]
    public void An_incremented_number_of_a_document_stays_a_number()
    {
        Owner owner = Owner.Three("{'a':5,'b':-1.5,'c':'7'}").A;

        owner.Send("hincrby k a 1;hincrbyfloat k b 0.25;hincrby k c 1");

        owner.Value.ShouldBe("{'a':6,'b':-1.25,'c':'8'}");
    }

    [Theory]
    [InlineData(null, "{'o':{'p':null,'q':1},'x':null}")]
    [InlineData(null, "{'x':null}")]
    [InlineData("{'o':{'old':1}}", "{'o':{'q':1}}")]
    [InlineData("{'o':{'$set':['old']}}", "{'o':{'$set':['new']}}")]
    [InlineData("{'o':[1,2],'p':{'old':1}}", "{'o':[null],'p':true}")]
    [InlineData("{'n':{'$counter':5}}", "{'n':{'$counter':3}}")]
    [InlineData(null, "{'$counter':3}")]
    [InlineData("{'$counter':5}", "{'$counter':3}")]
    public void A_copy_equals_its_source(string? target, string source)
    {
        Owner owner = target is null ? new Owner(1) : Owner.Three(target).A;
        StoredValue value = StoredValue.Of(Encoding.UTF8.GetBytes(source.Replace('\'', '"')), ContentTypes.Structured, null)!;
        Request store = GenericCommands.StoreRequest("k"u8.ToArray(), value, replaces: true);

        owner.Send(string.Join(' ', store.Parts.Select(static part => $"'{Encoding.UTF8.GetString(part)}'"))).ShouldBe(":1");

        owner.Value.ShouldBe(source);
    }

    [Fact]
    public void Fields_expire_as_Redis_documents()
    {
        var owner = new Owner(1);
        owner.Send("hset k a 1 b 2 c 3;hexpire k 10 fields 2 a z;hexpire k 5 gt fields 2 a b;hexpire k 0 fields 1 c;httl k fields 3 a b c")
            .ShouldBe(":3 *2 :1 :-2 *2 :0 :0 *1 :2 *3 :10 :-1 :-2");
        owner.Now += 10_000;
        owner.Send("hkeys k;hexpire k 9 fields 1 b;hset k b 4;hpersist k fields 1 b").ShouldBe("*1 $1 b *1 :1 :0 *1 :-1");
        owner.Send("hexpireat k 1800000020 fields 1 b;hpttl k fields 1 b;hpexpireat k 1800000030000 fields 1 b;hexpiretime k fields 1 b")
            .ShouldBe("*1 :1 *1 :10000 *1 :1 *1 :1800000030");
    }

    [Theory]
    [InlineData("text é", "text é")]
    [InlineData("\0", "base64:AA==")]
    [InlineData("base64:AA==", "base64:YmFzZTY0OkFBPT0=")]
    [InlineData("base64:dGV4dA==", "base64:dGV4dA==")]
    public void Bytes_have_one_spelling_in_JSON(string bytes, string json)
    {
        BinaryText.Encode(Encoding.UTF8.GetBytes(bytes)).ShouldBe(json);
        BinaryText.Decode(json).ShouldBe(Encoding.UTF8.GetBytes(bytes));
    }
}

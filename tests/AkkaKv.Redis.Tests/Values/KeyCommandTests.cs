using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Tests.Collections;

namespace AkkaKv.Redis.Tests.Values;

public sealed class KeyCommandTests
{
    private static readonly byte[][] Arguments =
    [
        .. ("|0|1|-1|7|9223372036854775807|-9223372036854775808|2147483647|-2147483648|4294967295|1e308|1e-400|0e999999999999|Infinity|NaN"
            + "|ex|pxat|nx|get|bit|gt|usage|encoding|left|min|fields|rank|count|limit|weights|byscore|(1|[a|-|+|HYLL|ifeq|ifdne|fnx|keepttl"
            + "|*1\r\n$1\r\na\r\n|*2\r\n$1\r\na\r\n$1\r\n1\r\n|*9\r\n|*0\r\n")
            .Split('|').Select(Encoding.ASCII.GetBytes),
    ];

    private static readonly StoredValue?[] Structures =
    [
        null,
        .. """["0","1",7] {"$set":["0","7"]} {"$sorted":{"0":1,"1":"inf"}} {"0":"7","1":{"$counter":1}} {"$counter":7} true""".Split(' ')
            .Select(json => StoredValue.Of(Encoding.ASCII.GetBytes(json), ContentTypes.Structured, null)),
    ];

    [Fact]
    public void Extreme_arguments_and_foreign_values_give_replies_and_a_failed_command_changes_nothing()
    {
        KeyCommand[] commands = [.. KeyCommand.ByName.Values.OrderBy(command => command.Name, StringComparer.Ordinal)];
        for (int seed = 0; seed < 200_000; seed++)
        {
            var random = new Random(seed);
            KeyCommand command = commands[seed % commands.Length];
            int count = command.Arity > 0 ? command.Arity : random.Next(4) - command.Arity;
            var request = Request.Of(command.Name, random.GetItems(Arguments, count - 1));
            string? type = random.GetItems([null, null, StoredValue.Hash, StoredValue.List], 1)[0];
            StoredValue? read = random.Next(2) == 0 ? random.GetItems(Structures, 1)[0] : new(random.GetItems(Arguments, 1)[0], type);
            var key = new KeyState(read, now: 1000, valueBytesMax: 128) { Draw = new Random(1).Next };

            Reply reply = Should.NotThrow(() => command.Apply(key, request), $"seed {seed}");

            (key.IsChanged && (reply.IsError || !command.Writes)).ShouldBeFalse($"seed {seed}");
            Should.NotThrow(() => DateTimeOffset.FromUnixTimeMilliseconds(key.Value?.ExpiresAt ?? 0), $"seed {seed}");
        }
    }

    [Theory]
    [InlineData("setex k 10 v;ttl k;pexpire k 1499;ttl k;pttl k", "+OK :10 :1 :1 :1499")]
    [InlineData("set k 1 px 50;incr k;pexpiretime k;set k 1;ttl k", "+OK :2 :1050 +OK :-1")]
    [InlineData("set k 0.1;incrbyfloat k 0.2", "+OK $3 0.3")]
    public void Lifetimes_and_decimals_follow_Redis(string commands, string expected) => Absent().Send(commands).ShouldBe(expected);

    [Theory]
    [InlineData("zadd k -0 a;zscore k a;zrange k 0 0 withscores", ":1 $1 0 *2 $1 a $1 0")]
    [InlineData("zincrby k -0 a;zpopmin k", "$2 -0 *2 $1 a $1 0")]
    public void A_stored_score_is_never_the_negative_zero(string commands, string expected) => Absent().Send(commands).ShouldBe(expected);

    [Theory]
    [InlineData("hsetex k px 500 fields 2 a 1 b 2;hsetex k keepttl fields 1 a 3;hsetex k fields 1 b 4;hpttl k fields 2 a b", ":1 :1 :1 *2 :500 :-1")]
    [InlineData("hset k a 1;hsetex k fnx fields 2 a 2 b 2;hsetex k fxx fields 2 a 2 b 2;hgetall k", ":1 :0 :0 *2 $1 a $1 1")]
    [InlineData("hset k a 1;hgetex k ex 2 fields 2 a b;hpttl k fields 1 a;hgetex k pxat 1 fields 2 a a;exists k", ":1 *2 $1 1 $-1 *1 :2000 *2 $1 1 $-1 :0")]
    [InlineData("hset k a 1 b 2;hgetdel k fields 2 a c;hlen k", ":2 *2 $1 1 $-1 :1")]
    [InlineData("set k 1 ifeq 1;set k 1 ifne 1;set k 2 ifeq 0;set k 2 ifeq 1 get;delex k ifeq 1;delex k ifne 1", "$-1 +OK $-1 $1 1 :0 :1")]
    [InlineData("set k '';digest k;delex k ifdne 2D06800538D394C2;delex k ifdeq 2d06800538d394c2", "+OK $16 2d06800538d394c2 :0 :1")]
    public void The_commands_of_Redis_8_follow_their_conditions(string commands, string expected) => Absent().Send(commands).ShouldBe(expected);

    [Theory]
    [InlineData("rpush k a;blpop k soon;llen k", ":1 -ERR timeout is not a float or out of range :1")]
    [InlineData("rpush k a;blmpop -1 1 k left;llen k", ":1 -ERR timeout is negative :1")]
    [InlineData("zadd k 1e-400 a;zadd k 0.0e-400 b", "-ERR value is not a valid float :1")]
    public void An_argument_that_is_not_understood_changes_nothing(string commands, string expected) => Absent().Send(commands).ShouldBe(expected);

    [Theory]
    [InlineData("{}", "application/json")]
    [InlineData("""{"$counter":3}""", ContentTypes.Structured)]
    public void A_touch_of_memcached_changes_only_the_expiry(string stored, string contentType)
    {
        StoredValue read = StoredValue.Of(Encoding.ASCII.GetBytes(stored), contentType, null)!;
        var key = new KeyState(read, now: 1000, valueBytesMax: 64) { Draw = new Random(1).Next };
        key.Send("item.touch k '' 0 T60");
        key.Value.ShouldBe(read with { ExpiresAt = 61_000 });
    }

    [Fact]
    public void A_hash_of_an_earlier_release_keeps_its_format()
    {
        const string Type = "application/vnd.akkakv.redis-hash.v1";
        StoredValue read = new("*2\r\n$4\r\nname\r\n$3\r\nBob\r\n"u8.ToArray(), Type);
        var key = new KeyState(read, now: 1000, valueBytesMax: 64) { Draw = new Random(1).Next };
        key.Send("hset k name Ada");
        key.Value!.ContentType.ShouldBe(Type);
        key.Value.Bytes.ToArray().ShouldBe("*2\r\n$4\r\nname\r\n$3\r\nAda\r\n"u8.ToArray());
    }

    private static KeyState Absent() => new(read: null, now: 1000, valueBytesMax: 1 << 20) { Draw = new Random(1).Next };
}

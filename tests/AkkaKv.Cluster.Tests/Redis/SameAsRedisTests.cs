using System.Text.RegularExpressions;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Redis;

/// <summary>Random pipelines get the same replies as from redis-server, errors included.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class SameAsRedisTests(ITestOutputHelper output, SharedCluster shared)
{
    // Each capital letter is drawn from its choices.
    private static readonly string[] Forms = """
        get K, set K V, set K V O, set K V O O, setnx K V, getset K V, getdel K, getex K, getex K O, mget K, mget K K K, mset K V K V,
        mset K V K, msetnx K V K V, append K V, strlen K, getrange K N N, substr K N N, setrange K N V, incr K, decr K, incrby K V,
        decrby K N, setbit K N B, getbit K N, bitcount K, bitcount K N N U, bitpos K B, bitpos K B N, bitpos K B N N U, lcs K K L,
        del K, unlink K K, exists K K, touch K, type K, expiretime K, pexpiretime K, expireat K T C, pexpireat K T C C, expire K -1,
        persist K, rename K K, renamenx K K, copy K K, copy K K replace, copy K K db B, select B, hset K F V, hset K F V F,
        hmset K F V F V, hget K F, hmget K F F, hgetall K, hdel K F F, hlen K, hexists K F, hkeys K, hvals K, hincrby K F N,
        hsetnx K F V, rpush K V V, lpush K V V, lrange K N N, llen K, lpop K, rpop K N, lpop K N, lindex K N, get, ping, echo V, exec,
        discard, setex t 1000 V;persist t, psetex t 0 V, incrbyfloat f D, multi;incr a;rpush a V;mget a;exec, multi;get;exec,
        multi;del b;discard, watch b;set K V;multi;append b V;exec, watch c;multi;exec, multi;mset S V S V;incr S;mget S S;exec,
        watch S S;append S V;multi;del S S;rpush S V;exists S S;exec, watch S;select B;multi;append S V;exec
        """.Split(',', StringSplitOptions.TrimEntries);

    // Mostly on keys of the right type: H, I, M and Z. Members with one score are for the ranges of names.
    private static readonly string[] CollectionForms = """
        hset H F V F V, hstrlen H F, hincrby H F N, hincrbyfloat H fl D, hgetall H, hdel H F, hscan H 0 match G, hrandfield H 9,
        rpush I F V F, rpush I F F, lpushx I V, rpushx I F, lrange I 0 -1, lset I N V, linsert I W F V, lrem I N F, ltrim I N N, lpos I F,
        lpos I F rank N count N maxlen N, lmove I I Y Y, rpoplpush I I, lmpop 2 I I Y, lmpop 1 I Y count N, rpush i1 V;blpop I i1 1,
        rpush i2 V;brpop i2 I 0, lpush i1 F;blmove i1 I Y Y 0, lpush i1 F;blmpop 0 2 I i1 left, blpop I -1, multi;blpop none 0;exec,
        sadd M F V, sadd M F F V, srem M F V, scard M, smembers M, sismember M F, smismember M F V, smove M M F, sscan M 0 match G,
        sinter M M, sunion M M M, sdiff M M, sinterstore M M M, sunionstore M M M, sdiffstore M M M, sintercard 2 M M limit N,
        srandmember M 99, spop M 99, spop none, zadd Z P F P V, zadd Z P F P F, zadd Z A P F, zadd Z A A P F, zincrby Z P F, zrem Z F,
        zscore Z F, zmscore Z F V, zcard Z, zrank Z F, zrevrank Z F, zcount Z Q Q, zrange Z N N E, zrevrange Z N N E, zscan Z 0 match G,
        zrange Z Q Q byscore J E, zrange Z Q Q byscore rev J, zrangebyscore Z Q Q E J, zrevrangebyscore Z Q Q J, zrangestore Z Z N N,
        zremrangebyrank Z N N, zremrangebyscore Z Q Q, zpopmin Z, zpopmax Z N, zmpop 2 Z Z max count N, zadd z1 1 F;bzpopmin Z z1 1,
        zunion 2 Z Z R E, zinter 2 Z Z R E, zdiff 2 Z Z E, zunionstore Z 2 Z M R, zinterstore Z 2 Z Z R, zdiffstore Z 2 Z M,
        rpush i2 F;brpoplpush i2 I 1, zadd z2 2 F;bzpopmax Z z2 1, zadd z1 1 F;bzmpop 1 2 Z z1 min count N, zrange lex X X bylex J,
        del z4;zadd z4 P F;zrandmember z4;zrandmember z4 N E, watch a;set a V;unwatch;multi;get a;exec,
        zintercard 2 Z Z, zadd lex 0 F 0 V, zrangebylex lex X X J, zrevrangebylex lex X X, zlexcount lex X X, zremrangebylex lex X X,
        pfadd p1 V F N, pfadd p2 T, pfcount p1 p2, pfmerge p3 p1;pfcount p3, type H, type I, type M, type Z, del K, expireat Z T,
        expiretime Z, expireat M T;expiretime M, rename M M, copy Z Z replace, copy I I, set K V, incr K, type K,
        multi;sadd {a}1 F;smove {a}1 {a}2 F;sintercard 2 {a}1 {a}2;del {a}1;rpush {a}1 V;lpop {a}1;exec
        """.Split(',', StringSplitOptions.TrimEntries);

    // No reply depends on the time. X is a stream, I an id, R the bound of a range, G a group and C a consumer.
    private static readonly string[] StreamForms = """
        xadd X I F V, xadd X A F V F V, xadd X A F V, xadd X A F V, xadd X A F V, xadd X T A F V, xadd X nomkstream A F V, xadd X A F V F,
        xlen X, xrange X R R, xrange X - + L, xrevrange X R R L, xdel X I I, xtrim X T, xsetid X I, xsetid X I entriesadded N maxdeletedid I,
        xgroup create X G P, xgroup create X G 0 mkstream, xgroup create X G $ mkstream entriesread B, xgroup setid X G P, xgroup destroy X G,
        xgroup createconsumer X G C, xgroup delconsumer X G C, xread L streams X P, xread L streams X X P 0, xread streams X X 0,
        xreadgroup group G C L streams X >, xreadgroup group G C count 1 streams X X > >, xreadgroup group G C L streams X I,
        xreadgroup group G C noack count 1 streams X >, xreadgroup group G C streams X 0, xack X G I I, xpending X G,
        xclaim X G C 0 I I O, xclaim X G C 999999 I, xautoclaim X G C 0 R L, xautoclaim X G C 0 - count 2 justid, xinfo groups X,
        type X, hlen X, set a V, del X, rename X X, copy X X replace, multi;xadd X A F V;xread block 0 streams X $;xlen X;exec,
        xpending X G R R N, xpending X G - + 9 C, xpending X G idle 999999 - + 9, xinfo stream X, xinfo stream X full, xinfo consumers X G
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> StreamChoices = new(StringComparer.Ordinal)
    {
        ["X"] = ["x1", "x1", "x1", "x1", "x2", "x2", "a"],
        ["A"] = ["5-*", "5-*", "5-*", "5-*", "1-*", "0-*"],
        ["I"] = ["0", "1", "5", "5-0", "5-1", "5-1", "5-2", "5-2", "5-3", "5-5", "18446744073709551616"],
        ["R"] = ["-", "-", "+", "+", "5", "5-2", "(5-1", "(5", "(0-0", "(18446744073709551615-18446744073709551615", "x"],
        ["P"] = ["0", "0", "$", "5-1", "18446744073709551615-18446744073709551615", "x"],
        ["T"] = ["maxlen 4", "maxlen = 2", "maxlen ~ 3", "minid 5-1", "maxlen -1", "maxlen 1 limit 5", "maxlen 9223372036854775807"],
        ["L"] = ["", "", "count 1", "count 2", "count 0", "count -1", "count 9223372036854775807", "count x"],
        ["O"] = ["", "justid", "force", "retrycount 7", "lastid 5-3", "idle 0 force justid", "x"],
        ["G"] = ["g", "g", "g2"],
        ["C"] = ["c", "cc", "\"\\xff\""],
    };

    // Bit fields, SORT and scripts, alone and in transactions. Forms are separated by commas, so a script takes its command as arguments.
    private static readonly string[] OtherForms = """
        bitfield K get W P, bitfield K O set W P E get W P, bitfield K O incrby W P E O incrby W P N, bitfield_ro K get W P,
        bitfield_ro K set u8 0 1, bitfield K, bitop A K K, bitop A K K K K, get K, set K V, del K, move K B, select B,
        rpush I D D, sadd M D D, zadd Z 1 D 0 D, set w_D D, hset h_D f D, ltrim I 0 5, sort I S J G, sort M S J G, sort_ro Z S J G,
        sort I by w_* desc G, sort Z by h_*->f J, sort I by none S G, sort I S G store out;lrange out 0 -1,
        L incrby K E, L mget K K, L rpush I D, L lpop I N, L zrange Z 0 -1 withscores, L rename K K, L set K V get, L sort I alpha,
        L blpop I 0, L blmove I I left left 0, L bzpopmin Z 0, L blmpop 0 1 I left, L xread block 1 streams x 0,
        L exists '', L del '', L lmove I I left right, L get, L none, L multi, L ping, L select 1, L publish c V, L bitop or K K K,
        multi;L incr K;get K;L del K;exec, watch K;L set K V;multi;append K V;exec, multi;sort I alpha store out;ping;publish c V;exec,
        eval return E, evalsha V 0, script exists V, pubsub numsub c, pubsub numpat, spublish c V
        """.Split(',', StringSplitOptions.TrimEntries);

    // Only sorted searches have a defined order, and only without ties: so each member of P has places of its own.
    // From a longitude of exactly 180, Redis misses the places beyond it.
    private static readonly string[] PlaceForms = """
        geoadd Z P, geoadd Z P P P, geoadd Z A P P, geoadd Z A A P, geoadd Z C, geopos Z F F, geohash Z F F, geodist Z F F, geodist Z F F U,
        geosearch Z fromlonlat C byradius R U S W, geosearch Z frommember F bybox R R U S W, geosearch Z fromlonlat C bybox R R km S W,
        geosearch Z byradius R U asc withdist, georadius Z C R U S W, georadius_ro Z C R km S W, georadiusbymember Z F R U S W,
        georadiusbymember_ro Z F R km S W, geosearchstore out Z fromlonlat C byradius R km S W;zrange out 0 -1 withscores,
        geosearchstore far Z frommember F bybox R R km storedist;zrange far 0 -1, georadius Z C R km S store out;zrange out 0 -1,
        georadiusbymember Z F R km storedist far;zcard far, zrem Z F, set d V, multi;geoadd Z P;geodist Z F F;exec,
        L geoadd Z P, L georadius Z C R km asc, rpush i1 V V, sadd m1 V, hset h1 F V, xadd x1 5-* F V, dump none, restore out N V O,
        D 2 K copy T O;type copy;expiretime copy, D 2 i1 copy 0 replace;lrange copy 0 -1, D 2 m1 copy 0 replace;smembers copy, del copy,
        D 2 h1 copy 0 replace;hgetall copy, D 2 x1 copy 0 replace;xinfo stream copy, D 2 Z copy 0 replace;zrange copy 0 -1 withscores,
        client tracking on M;client caching Y;client trackinginfo;client getredir;client tracking off
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> PlaceChoices = new(StringComparer.Ordinal)
    {
        ["P"] = ["13.361389 38.115556 f", "15.087269 37.502669 g", "13.4 38.1 h", "179.9 -16.8 i", "-179.7 -16.5 j", "-0.13 51.5 f", "15.6 78.2 k", "0 0 l", "181 0 m"],
        ["C"] = ["15 37", "13.37 38.11", "179.999 -16", "-179.99 -17", "0.1 0.2", "20 70", "0 86", "x 0"],
        ["R"] = ["0", "5", "100", "200", "400", "2000", "-1", "x"],
        ["U"] = ["m", "km", "KM", "mi", "ft", "x"],
        ["S"] = ["asc", "desc", "count 2", "desc count 1", "count 99 any asc", "count 0", "any"],
        ["W"] = ["", "", "withdist", "withcoord withhash withdist"],
        ["A"] = ["nx", "xx", "ch"],
        ["O"] = ["", "replace", "replace idletime 5", "freq 5", "freq 256", "idletime -1", "idletime 1 freq 1"],
        ["T"] = ["0", "-1", "1 absttl", "4000000000000 absttl"],
        ["M"] = ["", "optin", "optout noloop", "bcast prefix none", "prefix a", "redirect 999999", "x"],
        ["Y"] = ["yes", "no", "x"],
        ["L"] = ["eval 'return redis.pcall(unpack(ARGV))' 0"],
        ["D"] = ["eval 'return redis.pcall([[restore]], KEYS[2], ARGV[1], redis.call([[dump]], KEYS[1]) or 1, unpack(ARGV, 2))'"],
    };

    private static readonly string[] ExtremeForms = """
        set a ohmytext, getrange a E E, bitcount a E E U, bitpos a B E E U, getbit a E, set n E, incrby n E, decrby n E, decr n,
        hincrby h f E, rpush i 1 2 3, lrange i E E, lindex i E, ltrim i E E, lset i E x, lpop i E, lrem i E 1, lpos i 1 count E maxlen E,
        zadd z 1 a 2 b 3 c, zrange z E E, zrangebyscore z E E limit E E, zremrangebyrank z E E, zpopmin z E, zcount z E E,
        lmpop 1 i left count E, sintercard 1 m limit E, sort i alpha limit E E
        """.Split(',', StringSplitOptions.TrimEntries);

    private static readonly Dictionary<string, string[]> OtherChoices = new(StringComparer.Ordinal)
    {
        ["E"] = ["0", "1", "-1", "2147483647", "-2147483648", "4294967296", "9223372036854775807", "-9223372036854775807", "9223372036854775808"],
        ["W"] = ["u1", "u8", "i5", "i32", "u63", "i64", "u64"],
        ["P"] = ["0", "3", "#1", "70", "-1", "4294967296"],
        ["O"] = ["", "overflow sat", "overflow fail", "overflow wrap"],
        ["A"] = ["and", "or", "xor", "not", "x"],
        ["D"] = ["1", "2", "10", "-3", "0.5"],
        ["S"] = ["", "desc", "alpha", "alpha desc"],
        ["G"] = ["", "get # get w_*", "get h_*->f", "get none"],
        ["L"] = ["eval 'return redis.call(unpack(ARGV))' 0", "eval 'return {redis.pcall(unpack(ARGV))}' 1 a", "eval_ro 'return redis.pcall(unpack(ARGV))' 0"],
    };

    private static readonly Dictionary<string, string[]> Choices = new(StringComparer.Ordinal)
    {
        ["K"] = ["a", "b", "c", "d", "e"],
        ["S"] = ["a", "{a}1", "{a}2", "x{a}"],
        ["V"] = ["1", "-7", "007", "9223372036854775807", "''", "ohmytext", "mynewtext", "\"\\xff\\x00\\r\\n\"", "\"\\xff\""],
        ["N"] = ["0", "1", "2", "5", "17", "-1", "-2", "-9", "-100", "x"],
        ["O"] = ["nx", "XX", "get", "keepttl", "persist", "exat 4000000000", "pxat 4100000000700", "ex 0", "px"],
        ["T"] = ["1", "4000000000", "4200000000"],
        ["C"] = ["", "", "nx", "xx", "gt", "lt", "zz"],
        ["B"] = ["0", "1", "1", "0", "32"],
        ["U"] = ["", "bit", "byte"],
        ["L"] = ["", "len", "idx", "idx minmatchlen 2 withmatchlen", "len idx"],
        ["F"] = ["f", "g", "h"],
        ["H"] = ["h1", "h1", "h2", "a"],
        ["I"] = ["i1", "i1", "i2", "i2", "b"],
        ["M"] = ["m1", "m1", "m2", "m2", "m3", "c"],
        ["Z"] = ["z1", "z1", "z2", "z2", "z3", "d"],
        ["P"] = ["1", "2", "0.5", "-3", "1e3", "inf", "-inf", "x"],
        ["Q"] = ["-inf", "+inf", "1", "(1", "(0.5", "2", "x"],
        ["X"] = ["-", "+", "[f", "(f", "[h", "(1", "x"],
        ["A"] = ["nx", "xx", "gt", "lt", "ch", "incr"],
        ["E"] = ["", "withscores"],
        ["J"] = ["", "", "limit 1 2", "limit 0 -1", "limit -1 1"],
        ["R"] = ["", "weights 2 0.5", "aggregate max", "weights 1 3 aggregate min", "weights 1", "aggregate x"],
        ["W"] = ["before", "after", "x"],
        ["Y"] = ["left", "right", "right", "x"],
        ["G"] = ["f", "o*"],
        ["D"] = ["0.5", "-2.25", "1e2", "x"],
    };

    // Other releases differ in the order in which they check arguments.
    [ToolFact("redis-server --version | grep v=7.0")]
    public Task Replies_equal_those_of_Redis_in_both_protocols() => shared.RunAsync(output, async cluster =>
    {
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}"], cluster.Work.Path);
        await server.WaitForTextAsync("Ready to accept");
        foreach (int protocol in new[] { 2, 3 })
        {
            output.WriteLine($"seed {protocol}");
            var random = new Random(protocol);
            using RawClient redis = new(port), ours = new(cluster.Nodes[protocol - 2].ClientPort());
            redis.Ask($"hello {protocol}");
            ours.Ask($"hello {protocol}");
            string[] last = ["dbsize", "keys [a]*", "flushdb", "randomkey"];
            string[] sketches = [.. Enumerable.Range(0, 40).Select(part => $"pfadd big {string.Join(' ', Enumerable.Range(part * 500, 500))};pfcount big")];
            IEnumerable<string>[] groups =
            [
                Some(Forms, 5000, []), Some(CollectionForms, 4000, []), sketches,
                Some(StreamForms, 3000, StreamChoices), Some(OtherForms, 2000, OtherChoices), Some(ExtremeForms, 1000, OtherChoices),
            ];
            foreach (IEnumerable<string> lines in groups)
                Compare([.. lines.SelectMany(line => line.Split(';')), .. last], redis, ours);
            Compare([.. File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Redis/Scripts/same.txt")).Select(EvalOf), .. last], redis, ours);

            IEnumerable<string> Some(string[] forms, int count, Dictionary<string, string[]> own)
            {
                Dictionary<string, string[]> choices = own.UnionBy(Choices, one => one.Key, StringComparer.Ordinal).ToDictionary(StringComparer.Ordinal);
                return Enumerable.Range(0, count).Select(_ => Draw(random, forms, choices));
            }
        }
    });

    [ToolFact("redis-server --version | grep v=7.0")]
    public Task Places_dumps_and_tracking_reply_as_in_Redis() => shared.RunAsync(output, async cluster =>
    {
        await using var server = new Moving.RealRedis();
        await server.StartAsync();
        Dictionary<string, string[]> choices = PlaceChoices.UnionBy(Choices, one => one.Key).ToDictionary();
        foreach (int protocol in new[] { 2, 3 })
        {
            output.WriteLine($"seed {protocol}");
            var random = new Random(protocol);
            using RawClient redis = new(server.Port), ours = new(cluster.Nodes[protocol - 2].ClientPort());
            Array.ForEach([redis, ours], client => client.Ask($"hello {protocol}"));
            Compare([.. Enumerable.Range(0, 1500).SelectMany(_ => Draw(random, PlaceForms, choices).Split(';')), "flushdb"], redis, ours);
        }
    });

    // Each collection is too large to be read whole. Database 16 is strong.
    [Trait(Tier.Name, Tier.Full)]
    [ToolFact("redis-server --version | grep v=7.0")]
    public Task Large_collections_reply_as_those_of_Redis() => shared.RunAsync(output, async cluster =>
    {
        int port = FreePorts.Take(1)[0];
        await using var server = ChildProcess.Start(["redis-server", "--bind", "127.0.0.1", "--port", $"{port}", "--databases", "17"], cluster.Work.Path);
        await server.WaitForTextAsync("Ready to accept");
        using RawClient redis = new(port), ours = new(cluster.Nodes[0].ClientPort());
        string[] forms = """
            hget h M, hset h M N, hdel h M, hincrby h N 2, hlen h, sadd s M, srem s M, sismember s M, scard s, zincrby z N M, zrank z M, zpopmin z,
            zrevrangebyscore z N 0 limit 3 2, zcount z N N, zremrangebyscore z N 50, lpush l M M, rpop l, lindex l N, lset l N M, ltrim l 3 -2,
            lrange l -3 -1, lmove l l left right, get h, mget h, type z, exists l s, expireat h 4000000000, expiretime h, multi;lpop l;hlen h;exec
            """.Split(',', StringSplitOptions.TrimEntries);
        string[] numbers = [.. Enumerable.Range(0, 12_000).Select(number => $"{number}")], names = [.. numbers.Select(number => number + new string('x', 280))];
        foreach (int database in new[] { 0, 16 })
        {
            output.WriteLine($"seed {database}");
            var random = new Random(database);
            Compare([$"select {database}"], redis, ours);
            foreach ((int Index, string Item)[] some in names.Index().Chunk(200))
            {
                (string list, string pairs) = (string.Join(' ', some.Select(one => one.Item)), string.Join(' ', some.Select(one => $"{one.Index} {one.Item}")));
                Compare([$"rpush l {list}", $"sadd s {list}", $"hset h {list}", $"zadd z {pairs}"], redis, ours);
            }

            Compare([.. Enumerable.Range(0, 600).SelectMany(_ => Draw(random, forms, new() { ["N"] = numbers, ["M"] = names }).Split(';'))], redis, ours);
            Compare(["lrange l 100 900", "lrange l 0 -1", "zrange z 0 -1", "smembers s", "ltrim l 9000 9001", "lrange l 0 -1", "del h s z l"], redis, ours);
        }
    });

    private static string EvalOf(string script) => $"eval \"{Regex.Replace(script, @"[""\\]", @"\$0")}\" 2 k1 k2 10 4";

    internal static void Compare(string[] commands, RawClient redis, RawClient ours)
    {
        (string[] expected, string[] found) = (redis.Pipeline(commands), ours.Pipeline(commands));
        commands.Index().Where(one => Ordered(one.Item, expected[one.Index]) != Ordered(one.Item, found[one.Index])).Take(10)
            .Select(one => $"\n{one.Index} {one.Item}: {found[one.Index]} instead of {expected[one.Index]}").ShouldBeEmpty();
    }

    // Redis gives the fields of a hash and the members of a set in no particular order. Times and the sizes of its trees differ too.
    private static string Ordered(string command, string reply) => command.Split(' ')[0] switch
    {
        "hgetall" => string.Join(' ', reply.Split(" $").Skip(1).Chunk(2).Select(pair => string.Join('=', pair)).Order().Prepend(reply[..2])),
        "hkeys" or "hvals" or "hrandfield" or "smembers" or "sinter" or "sunion" or "sdiff" or "srandmember" or "spop" =>
            string.Join(' ', reply.Split(' ').Order(StringComparer.Ordinal)),
        "xpending" => Regex.Replace(reply, @":\d+ :", ":"),
        "xinfo" => Regex.Replace(reply, @"(radix-tree-\w+|idle) :\d+|:\d{13}\b", ""),
        _ => reply,
    };

    internal static string Draw(Random random, string[] forms, Dictionary<string, string[]> choices) =>
        Regex.Replace(random.GetItems(forms, 1)[0], "[A-Z]", letter => random.GetItems(choices[letter.Value], 1)[0]);
}

using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Scripting;

/// <summary>The main rules, without a real Redis. SameAsRedisTests has the details.</summary>
public sealed class ScriptCommandTests : StoreTest
{
    private const string ShaOfOne = "e0e1f9fabfc9d4800c877a703b823ac0578ff8db";

    [Theory]
    [InlineData("""eval "return KEYS[1] .. ARGV[1] / 2" 1 job: 10""", "^\\$5 job:5$")]
    [InlineData("""eval "return cjson.encode(cmsgpack.unpack(cmsgpack.pack(cjson.decode('[1,0.5]'))))" 0""", @"\[1,0\.5\]$")]
    [InlineData("""eval "redis.call('set', 'k', 1)\nreturn redis.call('lpop', 'k')" 0;get k""", @"^-WRONGTYPE .* on @user_script:2\. \$1 1$")]
    [InlineData("""eval "redis.call('set', 'k', 1) string.rep('x', 2^40)" 0;get k""", @"of memory\. Nothing was changed\. \$-1$")]
    [InlineData("""eval_ro "return redis.call('del', 'k')" 0""", "^-ERR Write commands are not allowed")]
    [InlineData("""eval "#!lua flags=no-writes\nreturn redis.call('del', 'k')" 0""", "^-ERR Write commands are not allowed")]
    [InlineData("""set k 1;eval "redis.call('select', 1)" 0;get k""", @"\$1 1$")]
    [InlineData($"script load 'return 1';evalsha {ShaOfOne} 0;script flush;evalsha {ShaOfOne} 0", $@"{ShaOfOne} :1 \+OK -NOSCRIPT")]
    [InlineData("""set {t}a 1;eval "redis.call('rename', '{t}a', '{t}b') return {redis.call('keys', '*'), redis.call('scan', 0)[2]}" 0""", @"\*2( \*1 \$4 \{t}b){2}$")]
    [InlineData("""eval "local function f(a, ...) return arg.n .. arg[1] end return f(4, 5, 6)" 0""", " 25$")]
    [InlineData("""eval "return unpack({}, 1, 9000)" 0""", "too many results to unpack")]
    [InlineData("""eval "return redis.call('exists', KEYS[1]) + redis.call('del', KEYS[1])" 1 '' """, "^:0$")]
    [InlineData("""hello 3;subscribe c;psubscribe c*;eval "return redis.call('publish', 'c', 'm') * 10" 0""", " :20$")]
    public async Task Scripts_follow_Redis(string lines, string expected) => (await OpenWithoutLogins().AskAsync(lines)).ShouldMatch(expected);

    [Theory]
    [InlineData("multi;subscribe c;publish c m;exec", @"QUEUED \*2 \*3 \$9 subscribe \$1 c :1 :1 \*3 \$7 message \$1 c \$1 m$")]
    [InlineData("set k x;incr k;incr n;info all", @"cmdstat_incr:calls=2,usec=\S+,failed_calls=1 .* errorstat_ERR:count=1 ")]
    [InlineData("multi;zadd z 1 a 2 b;zrevrank z a withscore;zrank z c withscore;exec", @"\*2 :1 \$1 1 \*-1$")]
    [InlineData("set k x;expire k -9223372036854776", "-ERR invalid expire time")]
    [InlineData("incrbyfloat k 0.024390243902439025;incrbyfloat k -0.024390243902439025", @"\$1 0$")]
    public async Task Other_commands_follow_Redis(string lines, string expected) => (await OpenWithoutLogins().AskAsync(lines)).ShouldMatch(expected);

    [Fact]
    public async Task Pushes_arrive_while_replies_are_off() =>
        (await OpenWithoutLogins().AskAsync("hello 3;client reply off" + string.Concat(Enumerable.Repeat(";subscribe c;ping;unsubscribe c", 1000))))
            .ShouldEndWith("*0" + string.Concat(Enumerable.Repeat(" >3 $9 subscribe $1 c :1 >3 $11 unsubscribe $1 c :0", 1000)));
}

using AkkaKv.Api;
using AkkaKv.Serving;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Redis.Tests.Security;

public sealed class PermissionTests : SecurityTest
{
    [Theory]
    [InlineData("get a;select 0;get a", "get a;select 1;get a")]
    [InlineData("get a;get a2", "get a;get b")]
    [InlineData("mset a b a2 b a3 b", "mset a b a2 b b a")]
    [InlineData("copy a a2 db 1 db 0", "copy a a2 db 0 db 1")]
    [InlineData("psubscribe a*", "psubscribe *")]
    [InlineData("psubscribe a[bc]", "psubscribe [ab]")]
    [InlineData("subscribe __Booksleeve_MasterChanged", "publish __Booksleeve_MasterChanged 1")]
    [InlineData("subscribe __keyspace@0__:a", "publish __keyspace@0__:a set")]
    public async Task A_prefix_limits_its_user(string allowed, string refused)
    {
        (await Node.AskAsync($"{AsShop};{allowed}")).ShouldNotMatch("-[A-Z]");
        (await Node.AskAsync($"{AsShop};{refused}")).ShouldContain("-NOPERM");
    }

    [Fact]
    public async Task Listings_and_the_tiebreaker_show_only_readable_keys()
    {
        (await Node.AskAsync($"{AsAdmin};mset a 1 b 1 __Booksleeve_TieBreak 1;dbsize;get __Booksleeve_TieBreak"))
            .ShouldBe("+OK +OK :3 $1 1");

        (await Node.AskAsync($"{AsShop};keys *;scan 0;dbsize;randomkey;get __Booksleeve_TieBreak"))
            .ShouldBe("+OK *1 $1 a *2 $1 0 *1 $1 a :1 $1 a $-1");
    }

    [Fact]
    public async Task The_script_of_a_lock_needs_write_on_its_key()
    {
        // The release of DistributedLock.Redis.
        const string Release = """eval "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0" 1""";
        await Users.SetUserAsync("shop", "write@strong:db16/a");

        (await Node.AskAsync($"{AsShop};select 16;{Release} a x;{Release} b x")).ShouldStartWith("+OK +OK :0 -NOPERM");
    }

    [Theory]
    [InlineData("redis.call('get','a') == ARGV[1] and redis.call('pttl','a') or 0", "mine", ":-1")]
    [InlineData("redis.call('get','a') == ARGV[1] and redis.call('del','a') or 0", "mine", ":1")]
    [InlineData("redis.call('get','a') == ARGV[1] and redis.call('del','a') or 0", "guess", ":0")]
    [InlineData("redis.call('exists','a')", "guess", ":1")]
    [InlineData("redis.call('get','a')", "guess", "-NOPERM")]
    [InlineData("redis.call('get','a') or redis.call('set','a',1)", "guess", "-NOPERM")]
    [InlineData("redis.call('del','a')", "mine", "-NOPERM")]
    public async Task Without_read_a_script_sees_only_a_value_that_it_was_given(string script, string token, string expected)
    {
        await Users.SetUserAsync("shop", "write@strong:db16/a");

        (await Node.AskAsync($"{AsShop};select 16;set a mine;eval \"return {script}\" 1 a {token}")).ShouldStartWith($"+OK +OK +OK {expected}");
    }

    [Theory]
    [InlineData("call('get','a')", "$-1")]
    [InlineData("call('get','b')", "-NOPERM")]
    [InlineData("pcall('del','a')", "-NOPERM")]
    [InlineData("call('publish','a',1)", "-NOPERM")]
    [InlineData("call('sort','a','get','b*')", "-NOPERM")]
    [InlineData("call('select',1) and redis.call('get','a')", "-NOPERM")]
    [InlineData("call('auth','admin','x')", "-ERR This Redis command is not allowed")]
    [InlineData("acl_check_cmd('get','a')", ":1")]
    [InlineData("acl_check_cmd('get','b')", "$-1")]
    public async Task A_script_has_the_permissions_of_its_user(string call, string expected) =>
        (await Node.AskAsync($"{AsShop};eval \"return redis.{call}\" 0")).ShouldStartWith($"+OK {expected}");

    [Fact]
    public async Task EVAL_in_MULTI_holds_no_key_without_a_permission()
    {
        // Each key that a transaction will hold counts against its limit, which is at most 262,144.
        string scripts = string.Join(';', Enumerable.Range(0, 263_000).Select(number => $"b{number}").Chunk(1000)
            .Select(keys => $"eval \"return 7\" 1000 {string.Join(' ', keys)}"));

        (await Node.AskAsync($"{AsShop};multi;{scripts};exec")).ShouldMatch(@"\*263( :7){263}$");
        (await Node.AskAsync($"{AsAdmin};multi;{scripts};exec")).ShouldContain("-EXECABORT");
    }

    [Fact]
    public async Task Pubsub_shows_only_the_channels_that_its_user_may_read()
    {
        await using TestConnection subscriber = Node.Connect();
        await subscriber.AskAsync($"{AsAdmin};subscribe a b");

        (await Node.AskAsync($"{AsShop};pubsub channels;pubsub numsub a b")).ShouldBe("+OK *1 $1 a *4 $1 a :1 $1 b :0");
    }

    [Theory]
    [InlineData("multi;set a{t} 1;set b{t} 1;exec", "-EXECABORT")]
    [InlineData("watch b{t};multi;set a{t} 1;exec", "*-1")]
    public async Task A_refusal_fails_its_transaction(string lines, string expected)
    {
        (await Node.AskAsync($"{AsShop};{lines}")).ShouldContain(expected);
        Store.Calls.ShouldBeEmpty();
        (await Node.AskAsync($"{AsAdmin};{lines}")).ShouldEndWith("+OK");
    }

    [Theory]
    [InlineData("read,write@db0", "*1 +OK")]
    [InlineData("read@db0", "-NOPERM")]
    [InlineData("write@db0", "-NOPERM")]
    public async Task EXEC_checks_its_commands_and_its_watched_keys_again(string grant, string expected)
    {
        await using TestConnection connection = Node.Connect();
        await Task.WhenAll(connection.SendAsync($"{AsShop};watch a;multi;set a 1"), connection.ReadAsync(until: "QUEUED"));

        await Users.SetUserAsync("shop", grant);

        (await connection.AskAsync("exec")).ShouldStartWith(expected);
        (await Node.AskAsync($"{AsAdmin};exists a")).ShouldBe(expected == "-NOPERM" ? "+OK :0" : "+OK :1");
    }

    [Theory]
    [InlineData("read,write@db0", "*2 $1 a $3 job")]
    [InlineData("read@db0", "-NOPERM")]
    public async Task A_blocked_command_ends_when_its_user_has_lost_the_permission(string grant, string expected)
    {
        await using TestConnection connection = Node.Connect();
        await connection.AskAsync(AsShop);
        var isWaiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Store.Before = call => Task.FromResult(call == nameof(ICommandStore.Begin) && isWaiting.TrySetResult());
        Task<string> reply = connection.AskAsync("blpop a 0");
        await isWaiting.Task;

        await Users.SetUserAsync("shop", grant);
        await Node.AskAsync($"{AsAdmin};rpush a job");

        (await reply).ShouldStartWith(expected);
        (await Node.AskAsync($"{AsAdmin};llen a")).ShouldBe(expected == "-NOPERM" ? "+OK :1" : "+OK :0");
    }

    [Fact]
    public async Task Keyspace_notifications_name_only_readable_keys()
    {
        await using TestConnection shop = Node.Connect(), admin = Node.Connect();
        await shop.AskAsync($"{AsShop};psubscribe __key*;subscribe __keyevent@0__:set __keyspace@0__:hidden");
        await admin.AskAsync($"{AsAdmin};psubscribe __key*");

        (await Node.AskAsync($"{AsAdmin};publish __keys hidden")).ShouldBe("+OK :1");
        Node.Notify(KeyOf("db0", "hidden"), KeyOf("db1", "a-hidden"), KeyOf("db0", "a-last"));

        (await shop.ReadAsync(until: "a-last")).ShouldNotContain("hidden");
        (await admin.ReadAsync(until: "a-last")).ShouldMatch("@0__:hidden.*@1__:a-hidden");
        await Users.SetUserAsync("shop", "read@channels", "write");
        (await Node.AskAsync($"{AsShop};psubscribe __key*")).ShouldContain("-NOPERM");
    }

    [Theory]
    [InlineData("read", 1)]
    [InlineData("read@db0", 0)]
    public async Task A_subscriber_that_loses_a_permission_gets_no_message_and_is_disconnected(string grant, int receivers)
    {
        await using TestConnection subscriber = Node.Connect(), other = Node.Connect();
        await subscriber.AskAsync($"{AsShop};subscribe a");
        await other.AskAsync(AsShop);

        await Users.SetUserAsync("shop", grant);

        (await Node.AskAsync($"{AsAdmin};publish a 1")).ShouldBe($"+OK :{receivers}");
        Node.PassSecond();
        (subscriber.IsAborted, other.IsAborted).ShouldBe((receivers == 0, false));
    }

    [Fact]
    public async Task Changes_and_refusals_are_audited_and_no_log_has_an_argument()
    {
        await Node.AskAsync($"{AsAdmin};config set slowlog-log-slower-than 0;flushdb;flushall;client kill user hidden;echo hidden");
        await Node.AskAsync($"hidden;hello 3 {AsShop};set hidden hidden;set a-hidden hidden;hidden;client hidden");
        await Node.AskAsync($"set a 0 0 13;hidden hidden;{LoginOf("admin", isMemcached: true)};flush_all", isMemcached: true);
        string shown = await Node.AskAsync($"{AsAdmin};hello 3 {AsAdmin} hidden;slowlog get 100;acl list");

        Users.Events.Select(one => $"{one.Source.Protocol} {one.User} {one.Action}{(one.IsRefusal ? "!" : "")}").ShouldBe(
        [
            "redis admin CONFIG SET", "redis admin FLUSHDB", "redis admin FLUSHALL", "redis admin CLIENT KILL", "redis  (unknown)!",
            "redis shop SET!", "memcached  login!", "memcached admin flush_all",
        ]);
        shown.ShouldMatch(@"\*1 \$4 ECHO .* user shop on read,write@db0/a ");
        $"{shown} {string.Join(' ', Users.Events)}".ShouldNotMatch($"(?i)hidden|{TestAccess.Password}");
    }

    [Fact]
    public async Task Every_user_sees_whether_its_database_evicts() =>
        (await Node.AskAsync($"{AsShop};info memory")).ShouldBe("+OK $39 # Memory maxmemory_policy:noeviction");

    [Fact]
    public async Task Only_an_operator_sees_the_load_of_the_node()
    {
        (await Node.AskAsync($"{AsAdmin};info")).ShouldContain("used_memory");
        (await Node.AskAsync($"{AsShop};info")).ShouldMatch("^(?!.*used_memory).*redis_version.*loading:0.*role:master");
    }

    [Fact]
    public async Task ACL_lists_the_users_and_the_commands_of_a_permission() =>
        (await Node.AskAsync($"{AsAdmin};acl users;acl cat ids;acl cat x"))
            .ShouldBe("+OK *2 $5 admin $4 shop *1 $7 id.next -ERR Unknown category 'x'");

    [Fact]
    public async Task A_key_of_memcached_in_base64_is_checked_after_decoding() =>
        (await Node.AskAsync($"{LoginOf("shop", isMemcached: true)};mg YQ== b;mg aGk= b", isMemcached: true))
            .ShouldStartWith("STORED EN CLIENT_ERROR permission denied");

    [Fact]
    public async Task A_reader_does_not_claim_a_stale_item()
    {
        string admin = LoginOf("admin", isMemcached: true);
        await Node.AskAsync($"{admin};ms a 1;1;md a I", isMemcached: true);

        (await Node.AskAsync($"{LoginOf("shop", isMemcached: true)};mg a O7", isMemcached: true)).ShouldBe("STORED EN O7");
        (await Node.AskAsync($"{admin};mg a O7", isMemcached: true)).ShouldBe("STORED HD O7 X W");
    }

    private static EntryKey KeyOf(string bucket, string name) => new(bucket, System.Text.Encoding.UTF8.GetBytes(name));
}

using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Scripting;

namespace AkkaKv.Redis.Tests.Scripting;

public sealed class ScriptLimitTests
{
    private static readonly ScriptOptions Small = new() { MemoryBytesMax = 8 << 20, MessageBytesMax = 1 << 20, ThreadsMax = 2 };

    private ScriptRunner _runner = new(Small, new SteppingClock(TimeSpan.Zero));
    private Func<Reply> _call = () => Reply.Ok;

    [Theory]
    [InlineData("while true do end")]
    [InlineData("local function f() return f() end f()")]
    [InlineData("while true do pcall(function() while true do end end) end")]
    [InlineData("local function f() while true do xpcall(f, f) end end f()")]
    [InlineData("local function f() while true do coroutine.resume(coroutine.create(f)) end end f()")]
    [InlineData("coroutine.wrap(function() while true do end end)()")]
    [InlineData("while true do redis.pcall('ping') end")]
    [InlineData("pcall(string.find, ('a'):rep(99), ('a*'):rep(30) .. 'b')")]
    [InlineData("('a'):rep(1e6):find(('a'):rep(5e5) .. 'b', 1, true)")]
    [InlineData("local s = ('x'):rep(2e6) for i = 1, 2000 do local _ = s < s end")]
    [InlineData("table.insert({}, -2^60, 1)")]
    [InlineData("table.sort({1, 2}, function() while true do end end)")]
    [InlineData("tostring(setmetatable({}, {__tostring = function() while true do end end}))")]
    [InlineData("local function f() while true do end end local t = setmetatable({}, {__index = f, __tostring = f}) unpack(t, 1, 2) pcall(assert, false, t) f()")]
    [InlineData("local t = {} for i = 1, 60 do t = {t, t} end pcall(cjson.encode, t)")]
    [InlineData("loadstring('while true do end')()")]
    [InlineData("local t = {} for i = 1, 60 do t = {t, t} end return t")]
    public async Task An_endless_script_is_stopped(string source)
    {
        _runner = new(Small, new SteppingClock(Small.Timeout / 100));

        await ShouldStopAsync(source, "ran for more than 5000 ms");
    }

    [Theory]
    [InlineData("local s = 'x' while true do s = s .. s end", "of memory")]
    [InlineData("local t while true do t = {t} end", "of memory")]
    [InlineData("pcall(string.rep, 'x', 2^50) return 1", "of memory")]
    [InlineData("local t = {} while true do pcall(function() t[#t + 1] = ('x'):rep(1e5) end) end", "of memory")]
    [InlineData("local t = {} while true do t[#t + 1] = redis.pcall('get', 'large') end", "of memory")]
    [InlineData("local t = {('x'):rep(1e4)} for i = 1, 60 do t = {t, t} end return cjson.encode(t)", "of memory")]
    [InlineData("local t = {} for i = 1, 20000 do t['k' .. i] = t end return cjson.encode(t)", "of memory")]
    [InlineData("local t = {} for i = 1, 9 do t[i] = t end t[1] = ('x'):rep(1e4) return cmsgpack.pack(t)", "of memory")]
    [InlineData("pcall(cjson.decode, '[' .. ('[1],'):rep(2e5) .. '1]')", "of memory")]
    [InlineData("local function f() return 1 + f() end return f()", "of memory")]
    [InlineData("local t = {} t[1] = t return t", "the reply of a script")]
    [InlineData("local s = ('x'):rep(1e6) return {s, s}", "the reply of a script")]
    [InlineData("local s = ('x'):rep(1e6) redis.pcall('rpush', 'k', s, s)", "command had more than")]
    public async Task A_script_that_needs_too_much_memory_is_stopped(string source, string reason)
    {
        _call = () => Reply.Bulk(new byte[1 << 20]);

        await ShouldStopAsync(source, reason);
    }

    [Theory]
    [InlineData("local kept = ('x'):rep(2e6) for i = 1, 30 do local garbage = kept .. i end return 1")]
    [InlineData("setmetatable({}, {__gc = function() while true do end end}) collectgarbage() return 1")]
    [InlineData("return #string.rep('', 2^60) + 1")]
    public async Task Garbage_finalizers_and_empty_work_reach_no_limit(string source) => (await RunAsync(source)).ShouldBe(":1");

    [Fact]
    public async Task All_scripts_share_a_limit_of_memory()
    {
        const string Large = "local s = ('x'):rep(1e6) local t = {} for i = 1, 5 do t[i] = s .. i end return redis.call('ping')";
        _runner = new(Small with { SharedBytesMax = 5 << 20 }, new SteppingClock(TimeSpan.Zero));
        _call = () => Should.Throw<RedisException>(() => RunAsync(Large)).Reply;

        (await RunAsync(Large)).ShouldStartWith("-BUSY");

        _call = () => Reply.Ok;
        (await RunAsync(Large)).ShouldBe("+OK");
    }

    [Fact]
    public async Task Other_scripts_run_beside_an_endless_one_until_it_is_killed()
    {
        _runner = new(Small with { Timeout = TimeSpan.MaxValue }, new SteppingClock(Small.InlineTimeMax * 2));
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _call = () => started.TrySetResult() ? 1 : 0;
        Task endless = ShouldStopAsync("redis.call('ping') while true do end", "SCRIPT KILL");
        await started.Task;

        (await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => RunAsync("return 1")))).ShouldAllBe(reply => reply == ":1");

        _runner.KillLongRuns().ShouldBe(1);
        await endless;
    }

    [Fact]
    public async Task A_script_cannot_catch_the_end_of_its_transaction()
    {
        int calls = 0;
        _call = () => throw new RedisException($"TRYAGAIN call {++calls}");

        await ShouldStopAsync("pcall(redis.pcall, 'ping') pcall(redis.call, 'ping') return 1", "TRYAGAIN call 1");
        calls.ShouldBe(1);
    }

    [Theory]
    [InlineData("string.left = 1")]
    [InlineData("rawset(string, 'left', 1)")]
    [InlineData("getmetatable('').__index.left = 1")]
    [InlineData("getmetatable(string).__index.left = 1")]
    [InlineData("select(2, pairs(string)).left = 1")]
    [InlineData("select(2, ipairs(string)).left = 1")]
    [InlineData("setmetatable(string, {__index = {left = 1}})")]
    [InlineData("table.insert(string, 1)")]
    [InlineData("cjson.encode_number_precision(1)")]
    public async Task A_script_leaves_nothing_for_the_next_one(string source)
    {
        await RunAsync(source);

        (await RunAsync("return string.left or string[1] or cjson.encode(125) + 0")).ShouldBe(":125");
    }

    [Fact]
    public async Task Scripts_see_no_files_and_no_process() =>
        (await RunAsync("local t = {} for name in pairs(_G) do t[#t + 1] = name end table.sort(t) return {ok = table.concat(t, ' ')}")).ShouldBe(
            "+ARGV KEYS _G _MOD _TEXT _UNREAD _VERSION assert bit cjson cmsgpack collectgarbage coroutine error gcinfo getmetatable ipairs loadstring math next "
            + "pairs pcall rawequal rawget rawset redis select server setmetatable string struct table tonumber tostring type unpack xpcall");

    [Fact]
    public async Task Malformed_source_is_a_syntax_error()
    {
        string[] tokens = "( ) { } [ ] [[ ]] [= -- ' \" \\ . .. : = - 1 0x 1e x goto function end if return redis \n \0 é".Split(' ');
        var random = new Random(1);
        IEnumerable<string> drawn = Enumerable.Range(0, 1000).Select(_ => "until " + string.Concat(random.GetItems(tokens, 6)));
        foreach (string source in drawn.Append(new string('(', 100_000)).Append("return 1" + string.Concat(Enumerable.Repeat(" or x", 20_000))))
            (await _runner.CompileAsync(ScriptOf(source))).Text.ShouldStartWith("ERR Error compiling script", Case.Sensitive, source);
    }

    [Fact]
    public void Generated_scripts_do_not_displace_a_loaded_one()
    {
        var cache = new ScriptCache(bytesMax: 10_000);
        for (int number = 0; number < 100; number++)
            cache.Add(ScriptOf($"return {number}"), isLoaded: number == 0);

        cache.Bytes.ShouldBeLessThanOrEqualTo(10_000);
        Enumerable.Range(0, 100).Where(number => cache.Find(ScriptOf($"return {number}").Sha) is not null).ShouldBe([0, .. Enumerable.Range(82, 18)]);
    }

    private static Script ScriptOf(string source) => new(Encoding.UTF8.GetBytes(source));

    private async Task ShouldStopAsync(string source, string reason)
    {
        (await Should.ThrowAsync<RedisException>(() => RunAsync(source))).Message.ShouldContain(reason);
        (await RunAsync("return 1")).ShouldBe(":1");
    }

    private async Task<string> RunAsync(string source)
    {
        var run = new ScriptRun(ScriptOf(source), [], [], default) { Call = (_, _) => new(_call()), Allows = _ => true };
        return Encoding.UTF8.GetString((await _runner.RunAsync(run).AsTask().WaitAsync(TimeSpan.FromSeconds(30))).Bytes.Span).TrimEnd();
    }
}

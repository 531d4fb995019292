using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Scripting;

namespace AkkaKv.Redis.Tests.Scripting;

public sealed class ScriptRunnerTests
{
    private const string ScriptThread = "akkakv-script";
    private const string Large = "local t = {} for i = 1, 99 do t['k' .. i] = i end ";

    private ScriptRunner _runner = new(new(), new SteppingClock(TimeSpan.Zero));
    private Func<Request, ValueTask<Reply>> _call = _ => new(Reply.Status(Thread.CurrentThread.Name ?? ""));

    // Scripts store these results, so a later release must have the same ones.
    [Theory]
    [InlineData("return cjson.encode({user = 1, room = 2, role = {b = 3, a = 4}})", """{"role":{"a":4,"b":3},"room":2,"user":1}""")]
    [InlineData("return cjson.encode({'x', a = 1, B = 2, [10] = 3, [0] = 4, [-1.5] = 5, [2] = 6})", """{"1":"x","2":6,"10":3,"-1.5":5,"0":4,"B":2,"a":1}""")]
    [InlineData("return (cmsgpack.pack({c = 1, b = 2, a = 3, d = 4}):gsub('%A', ''))", "abcd")]
    [InlineData("local s = '' for _, v in pairs({[{}] = 6, [true] = 5, [false] = 4, b = 3, a = 2, 1}) do s = s .. v end return s", "123456")]
    [InlineData("local s = '' for _, v in next, {[{}] = 6, [true] = 5, [false] = 4, b = 3, a = 2, 1} do s = s .. v end return s", "123456")]
    [InlineData("local s = '' table.foreach({c = 1, a = 1, b = 1}, function(k) s = s .. k end) return s", "abc")]
    [InlineData("local s, t = '', {a = 1, b = 2, c = 3} for k, v in pairs(t) do t[k], t.b, t.c, s = nil, nil, 4, s .. v end return s", "14")]
    [InlineData(Large + "local s = '' for k, v in next, t do t[k] = nil s = s .. v next(t) end return s:sub(1, 7) .. ':' .. #s", "1101112:189")]
    [InlineData(Large + "t[next(t)] = nil next(t) t.k1, t.a = 1, 50 local n = 0 for _, v in next, t do n = n + v end return n", ":5000")]
    [InlineData("return {map = {c = 3, a = 1, b = 2}}", "a :1 $1 b :2 $1 c :3")]
    [InlineData("return 's' .. (-16 % 8) .. ',' .. 2 * 7 % 4 * 3 % 5", "s0,1")]
    [InlineData("return tonumber('ffffffffffffffff', 16) .. ',' .. tonumber('0x8000000000000000')", "1.844674407371e+19,9.2233720368548e+18")]
    [InlineData("return string.format('<%05s%+x>', 'ab', 2^63)", "<   ab8000000000000000>")]
    [InlineData("return 100000000000005 .. ',' .. 100000000000015", "1e+14,1.0000000000002e+14")]
    [InlineData("local own = cjson.new() own.encode_number_precision(2) return own.encode(1.234) .. ',' .. cjson.encode(1.234)", "1.2,1.234")]
    [InlineData(@"return select(2, pcall(cmsgpack.unpack, '\129\192\1'))", "table index is nil")]
    public async Task Every_interpreter_has_the_same_result(string source, string expected)
    {
        var script = new Script(Encoding.UTF8.GetBytes(source));
        for (int node = 0; node < 4; node++)
        {
            _runner = new(new(), TimeProvider.System);
            (await RunAsync(script)).ShouldEndWith(expected);
        }
    }

    [Fact]
    public async Task A_script_is_compiled_once_for_all_interpreters()
    {
        var script = new Script([.. "return 1"u8]);
        await _runner.CompileAsync(script);
        script.Source[^1] = (byte)'2';
        _runner = new(new(), TimeProvider.System);

        (await RunAsync(script)).ShouldBe(":1");
    }

    [Fact]
    public async Task A_short_script_stays_on_the_thread_of_its_caller()
    {
        await RunAsync("return 1");
        _call = _ => new(Environment.CurrentManagedThreadId);
        int caller = Environment.CurrentManagedThreadId;

        (await RunAsync("return redis.call('ping')")).ShouldBe($":{caller}");
    }

    [Theory]
    [InlineData("for i = 1, 1e5 do end")]
    [InlineData("assert(coroutine.wrap(function() for i = 1, 1e4 do end coroutine.yield(7) end)() == 7)")]
    [InlineData("assert(select(2, (('a'):rep(3000) .. 'cab'):find('a*b')) == 3003)")]
    [InlineData("assert(#cjson.decode('[' .. ('1,'):rep(5e4) .. '1]') == 50001)")]
    [InlineData("assert(#cjson.encode(cjson.decode(('['):rep(900) .. (']'):rep(900))) == 1800)")]
    [InlineData(@"assert(not pcall(cmsgpack.unpack, ('\145'):rep(1e5)))")]
    [InlineData("assert(loadstring((' '):rep(1e4) .. 'return 1')() == 1)")]
    public async Task A_long_script_continues_on_a_thread_of_its_own(string work)
    {
        _runner = new(new(), new SteppingClock(_runner.Options.InlineTimeMax / 20));

        // The previous test may have ended on a script's thread, where this one would then begin.
        await Task.Yield();
        (await RunAsync($"local first = redis.call('ping').ok {work} return {{first == '{ScriptThread}', redis.call('ping')}}"))
            .ShouldBe($"*2 $-1 +{ScriptThread}");
    }

    [Theory]
    [InlineData("return get()")]
    [InlineData("return select(2, pcall(get))")]
    [InlineData("local v table.sort({1, 2}, function() v = get() end) return v")]
    [InlineData("return coroutine.wrap(function() coroutine.yield(coroutine.wrap(get)()) end)()")]
    [InlineData("return tostring(setmetatable({}, {__tostring = get}))")]
    [InlineData("return setmetatable({}, {__index = get}).x")]
    [InlineData("return (('x'):gsub('x', get))")]
    public async Task A_script_waits_for_a_command_without_a_thread(string source)
    {
        await RunAsync("return 1");
        (var reply, int calls) = (new TaskCompletionSource<Reply>(), 0);
        _call = _ => ++calls == 1 ? new(reply.Task) : throw new InvalidOperationException("The command ran twice.");

        Task<string> running = RunAsync("local function get() return redis.call('get', 'k') end " + source);
        (calls, running.IsCompleted).ShouldBe((1, false));
        reply.SetResult("value");

        (await running).ShouldBe("$5 value");
    }

    [Fact]
    public async Task A_script_cannot_catch_the_failure_of_a_command_that_it_waits_for()
    {
        await RunAsync("return 1");
        var reply = new TaskCompletionSource<Reply>();
        _call = _ => new(reply.Task);
        Task<string> running = RunAsync("pcall(redis.pcall, 'ping') return 1");
        _runner.KillLongRuns().ShouldBe(0);
        reply.SetException(new RedisException("TRYAGAIN"));

        await Should.ThrowAsync<RedisException>(running);
        (await RunAsync("return 2")).ShouldBe(":2");
    }

    [Fact]
    public async Task Scripts_that_are_suspended_at_any_instruction_keep_their_own_replies()
    {
        _runner = new(new() { RunsMax = 8, ThreadsMax = 2, Timeout = TimeSpan.MaxValue }, new SteppingClock(TimeSpan.FromMicroseconds(50)));
        _call = request => new(Task.Run(() => Reply.Bulk(request[1])));

        string[] sums = await Task.WhenAll(Enumerable.Range(0, 200).Select(number => RunAsync(
            $"local f, sum = coroutine.wrap(function() for i = 1, {number} do end while true do coroutine.yield(redis.call('echo', {number})) end end), 0 "
            + "for i = 1, 20 do sum = sum + f() end return sum")));

        sums.ShouldBe(Enumerable.Range(0, 200).Select(number => $":{20 * number}"));
    }

    private Task<string> RunAsync(string source) => RunAsync(new Script(Encoding.UTF8.GetBytes(source)));

    private async Task<string> RunAsync(Script script)
    {
        Reply reply = await _runner.RunAsync(new ScriptRun(script, [], [], default) { Call = (request, _) => _call(request), Allows = _ => true });
        return Encoding.UTF8.GetString(reply.Bytes.Span).ReplaceLineEndings(" ").TrimEnd();
    }
}

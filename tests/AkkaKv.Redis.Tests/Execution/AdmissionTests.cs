using System.IO.Pipelines;
using System.Text;
using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Tests.Execution;

/// <summary>Greedy connections leave a part of each limit to a connection with a single command.</summary>
public sealed class AdmissionTests
{
    private const int Places = 16;

    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private readonly FakeAkkaKv _store = new()
    {
        Limits = new KvLimits(ValueBytesMax: 1 << 20) { RequestsInFlightMax = Places, ResponseBytesInFlightMax = 2 << 20 },
    };

    private readonly RedisNode _primary;

    public AdmissionTests() => _primary = NodeOf(_store, new Relay("primary", () => _primary!));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Long_pipelines_leave_places_to_a_single_command_and_get_no_error(bool areRelayed)
    {
        _store.Before = _ => _release.Task;
        RedisNode entry = areRelayed ? NodeOf(new FakeAkkaKv(), new Relay("entry", () => _primary)) : _primary;
        Task<IReadOnlyList<Reply>>[] greedy = [.. Enumerable.Range(0, 3).Select(connection =>
            entry.Router.CollectAsync(Enumerable.Range(0, 200).Select(key => OperationOf($"incr {connection}-{key}"))).AsTask())];
        _primary.Gate.Requests.ShouldBeInRange(Places / 2, Places - 2);

        Task<Reply> single = _primary.Router.RunAsync(OperationOf("incr own")).AsTask();
        _release.SetResult();

        TextOf(await single).ShouldBe(":1");
        (await Task.WhenAll(greedy)).SelectMany(replies => replies).Select(TextOf).ShouldBe(Enumerable.Repeat(":1", 600));
        _primary.Gate.Requests.ShouldBe(0);
    }

    [Fact]
    public async Task Commands_of_several_keys_leave_places_to_a_single_command()
    {
        _store.Before = _ => _release.Task;
        Task greedy = Task.WhenAll(Enumerable.Range(0, 4).Select(at => Record.ExceptionAsync(() =>
            _primary.Router.RunAsync(OperationOf($"sinter a{at} b{at} c{at}", keys: 3)).AsTask())));

        Task<Reply> single = _primary.Router.RunAsync(OperationOf("incr own")).AsTask();
        _release.SetResult();

        TextOf(await single).ShouldBe(":1");
        await greedy;
        _primary.Gate.Requests.ShouldBe(0);
    }

    [Fact]
    public async Task Pipelines_that_are_never_read_leave_memory_for_a_single_large_reply()
    {
        await _primary.Router.RunAsync(OperationOf("setrange large 99999 x"));
        var greedy = new List<Task>();
        for (int connection = 0; connection < 4; connection++)
        {
            var isStuck = new TaskCompletionSource();
            greedy.Add(_primary.Router.RunAllAsync(Enumerable.Repeat(OperationOf("get large"), 8), _ =>
            {
                isStuck.TrySetResult();
                return new ValueTask(_release.Task);
            }).AsTask());
            await isStuck.Task;
        }

        (await _primary.Router.RunAsync(OperationOf("get large"))).Bytes.Length.ShouldBeGreaterThan(100_000);
        _release.SetResult();
        await Task.WhenAll(greedy);
        _primary.Gate.Responses.Bytes.ShouldBe(0);
    }

    [Theory]
    [InlineData(false, "get a;incr n;mget a b;multi;get;incr n;exec;get a", "incr n")]
    [InlineData(false, "multi;get a;exec;xread streams s 0;lcs a b;keys *;multi;incr n;exec", "multi;incr n;exec")]
    [InlineData(true, "get a b;incr n 1;gets a;mg a v", "incr n 1")]
    public async Task Of_a_client_that_has_left_only_the_writes_run(bool isMemcached, string pipeline, string write)
    {
        ClientProtocol protocol = isMemcached ? ClientProtocol.Memcached : ClientProtocol.Redis;
        int ofWrite = await CountCallsAsync(write);

        ofWrite.ShouldBePositive();
        (await CountCallsAsync(pipeline)).ShouldBe(ofWrite);

        async Task<int> CountCallsAsync(string lines)
        {
            int calls = 0;
            _store.Before = _ => Task.FromResult(Interlocked.Increment(ref calls));
            using var client = new RedisClient(1, _primary, new DefaultConnectionContext());
            client.Output.Abort();
            await protocol.DispatcherOf(client)([.. lines.Split(';').Select(line => new Request(PartsOf(line)))]);
            return calls;
        }
    }

    [Fact]
    public async Task Large_writes_past_their_window_are_refused_at_once_and_small_ones_are_not()
    {
        // The fake records a put before it calls this, so reads pass and puts wait.
        PutRequest? last = null;
        _store.Before = _ => ReferenceEquals(Interlocked.Exchange(ref last, _store.LastPut), _store.LastPut)
            ? Task.CompletedTask
            : _release.Task;
        Task<Reply>[] admitted = [.. Enumerable.Range(0, 8).Select(key => RunAsync($"setrange {key} 999999 x"))];

        (await Should.ThrowAsync<RedisException>(() => RunAsync("setrange more 999999 x"))).Reply.IsBusy.ShouldBeTrue();
        Task<Reply> small = RunAsync("incr small");
        _release.SetResult();

        TextOf(await small).ShouldBe(":1");
        (await Task.WhenAll(admitted)).ShouldAllBe(reply => TextOf(reply) == ":1000000");
        TextOf(await RunAsync("setrange more 999999 x")).ShouldBe(":1000000");

        Task<Reply> RunAsync(string command) => _primary.Router.RunAsync(OperationOf(command)).AsTask();
    }

    [Fact]
    public async Task A_refused_message_is_not_sent_to_other_nodes()
    {
        int calls = 0;
        var relay = new Relay("entry", CountCall) { ReachablePeers = ["primary"] };
        using var client = new RedisClient(1, NodeOf(new FakeAkkaKv(), relay), new DefaultConnectionContext());
        NodeCommand publish = ChannelCommands.All.Single(one => one.Name == "publish");

        await publish.RunAsync(client, Request.Of("publish", new byte[2048], [1]));
        await Should.ThrowAsync<RedisException>(() => publish.RunAsync(client, Request.Of("publish", new byte[2049], [1])).AsTask());

        calls.ShouldBe(1);

        RedisNode CountCall()
        {
            calls++;
            return _primary;
        }
    }

    [Fact]
    public async Task The_page_of_a_scan_is_counted_while_its_keys_are_read()
    {
        await _primary.Router.RunAsync(OperationOf("incr k"));
        _store.Before = _ => _release.Task;
        using var client = new RedisClient(1, _primary, new DefaultConnectionContext());

        _store.List = _store.ListStored;
        Request byType = Request.Of("scan", "0"u8.ToArray(), "type"u8.ToArray(), "string"u8.ToArray());

        Task scan = ScanCommands.All.Single(one => one.Name == "scan").RunAsync(client, byType).AsTask();

        _primary.Gate.Responses.Bytes.ShouldBeGreaterThan(0);
        _release.SetResult();
        await scan;
        _primary.Gate.Responses.Bytes.ShouldBe(0);
    }

    [Theory]
    [InlineData("db0", 1)]
    [InlineData("strong:db16", 2)]
    public async Task A_command_on_a_strong_key_is_not_answered_from_a_read_that_began_before_it(string bucket, int expected)
    {
        int reads = 0;
        _store.Before = _ => Interlocked.Increment(ref reads) == 1 ? _release.Task : Task.CompletedTask;
        Task[] commands = [.. Enumerable.Repeat(OperationOf("set k v xx", bucket: bucket), 2).Select(one => _primary.Router.RunAsync(one).AsTask())];

        _release.SetResult();
        await Task.WhenAll(commands);

        reads.ShouldBe(expected);
    }

    [Fact]
    public async Task A_refused_read_shows_that_its_client_has_left()
    {
        await _primary.Router.RunAsync(OperationOf("setrange large 899999 x"));
        int ofOne = await CountCallsAsync(reads: 1);

        ofOne.ShouldBePositive();
        (await CountCallsAsync(reads: 5)).ShouldBe(ofOne);

        async Task<int> CountCallsAsync(int reads)
        {
            (int calls, var toClient) = (0, new Pipe());
            _store.Before = _ => Task.FromResult(Interlocked.Increment(ref calls));
            await toClient.Reader.CompleteAsync();
            var connection = new DefaultConnectionContext { Transport = new Transport(new Pipe().Reader, toClient.Writer) };
            using var client = new RedisClient(1, _primary, connection);
            await ClientProtocol.Redis.DispatcherOf(client)([.. Enumerable.Repeat(new Request(PartsOf("mget large large large")), reads)]);
            return calls;
        }
    }

    private static RedisNode NodeOf(FakeAkkaKv store, Relay relay) => new(store, relay, new RequestGate(store), new FrozenClock(), null);

    private static KeyOperation OperationOf(string command, int keys = 1, string bucket = "db0")
    {
        byte[][] parts = PartsOf(command);
        UsedKey[] used = [.. parts.Skip(1).Take(keys).Select(name => new UsedKey(new EntryKey(bucket, name)))];
        return new(used, RequestOptions.Default, default, [new Request(parts)]);
    }

    private static byte[][] PartsOf(string command) => [.. command.Split(' ').Select(Encoding.ASCII.GetBytes)];

    private static string TextOf(Reply reply) => Encoding.ASCII.GetString(reply.Bytes.Span).TrimEnd();

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class FrozenClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}

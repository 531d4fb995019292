using System.IO.Pipelines;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Tests.Security;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;
using Microsoft.AspNetCore.Connections;

namespace AkkaKv.Redis.Tests.Execution;

/// <summary>Greedy connections leave a part of each limit to a connection with a single command.</summary>
public sealed class AdmissionTests : StoreTest
{
    private const int Places = 16;

    private readonly TaskCompletionSource _release = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private RedisNode _primary = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        KvLimits limits = Store.Node.Limits with { RequestsInFlightMax = Places, ResponseBytesInFlightMax = 2 << 20 };
        IAkkaKvNode api = Store.ApiWith(new(StringComparer.Ordinal) { ["get_Limits"] = _ => limits });
        _primary = new RedisNode(api, Store.Peers, new RequestGate(api), new FrozenClock(), clusterEndpoint: null);
    }

    [Theory]
    [InlineData("db0")]
    [InlineData("strong:db16")]
    public async Task Long_pipelines_leave_places_to_a_single_command_and_get_no_error(string bucket)
    {
        Store.Before = _ => _release.Task;
        Task<IReadOnlyList<Reply>>[] greedy = [.. Enumerable.Range(0, 3).Select(connection =>
            _primary.Router.CollectAsync(Enumerable.Range(0, 200).Select(key => OperationOf($"incr {connection}-{key}", bucket))).AsTask())];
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
        Store.Before = _ => _release.Task;
        using var client = new RedisClient(1, _primary, new DefaultConnectionContext());
        Task greedy = Task.WhenAll(Enumerable.Range(0, 4).Select(at =>
            SnapshotReads.RunAsync(client, KeyCommand.ByName["sinter"], new Request(PartsOf($"sinter a{at} b{at} c{at}"))).AsTask()));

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
            Store.Before = _ => Task.FromResult(Interlocked.Increment(ref calls));
            using var client = new RedisClient(1, _primary, new DefaultConnectionContext());
            client.Output.Abort();
            await protocol.DispatcherOf(client)([.. lines.Split(';').Select(line => new Request(PartsOf(line)))]);
            return calls;
        }
    }

    [Fact]
    public async Task Large_writes_past_their_window_are_refused_at_once_and_small_ones_are_not()
    {
        Store.Before = _ => _release.Task;
        string large = new('x', 1_000_000);
        Task<Reply>[] admitted = [.. Enumerable.Range(0, 8).Select(key => RunAsync($"append {key} {large}"))];

        (await Should.ThrowAsync<RedisException>(() => RunAsync($"append more {large}"))).Reply.IsBusy.ShouldBeTrue();
        Task<Reply> small = RunAsync("incr small");
        _release.SetResult();

        TextOf(await small).ShouldBe(":1");
        (await Task.WhenAll(admitted)).ShouldAllBe(reply => TextOf(reply) == ":1000000");
        TextOf(await RunAsync($"append more {large}")).ShouldBe(":1000000");

        Task<Reply> RunAsync(string command) => _primary.Router.RunAsync(OperationOf(command)).AsTask();
    }

    [Fact]
    public async Task The_page_of_a_scan_is_counted_while_its_keys_are_read()
    {
        await _primary.Router.RunAsync(OperationOf("incr k"));
        var isReading = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Store.Before = call => call == nameof(ICommandStore.RunAllAsync) && isReading.TrySetResult() ? _release.Task : Task.CompletedTask;
        using var client = new RedisClient(1, _primary, new DefaultConnectionContext());
        Request byType = Request.Of("scan", "0"u8.ToArray(), "type"u8.ToArray(), "string"u8.ToArray());

        Task scan = ScanCommands.All.Single(one => one.Name == "scan").RunAsync(client, byType).AsTask();
        await isReading.Task.WaitAsync(TimeSpan.FromSeconds(30));

        _primary.Gate.Responses.Bytes.ShouldBeGreaterThan(0);
        _release.SetResult();
        await scan;
        _primary.Gate.Responses.Bytes.ShouldBe(0);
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
            Store.Before = _ => Task.FromResult(Interlocked.Increment(ref calls));
            await toClient.Reader.CompleteAsync();
            var connection = new DefaultConnectionContext { Transport = new Transport(new Pipe().Reader, toClient.Writer) };
            using var client = new RedisClient(1, _primary, connection);
            await ClientProtocol.Redis.DispatcherOf(client)([.. Enumerable.Repeat(new Request(PartsOf("mget large large large")), reads)]);
            return calls;
        }
    }

    private static KeyOperation OperationOf(string command, string bucket = "db0")
    {
        byte[][] parts = PartsOf(command);
        return new(new EntryKey(bucket, parts[1]), RequestOptions.Default, default, new Request(parts));
    }

    private static byte[][] PartsOf(string command) => [.. command.Split(' ').Select(Encoding.ASCII.GetBytes)];

    private static string TextOf(Reply reply) => Encoding.ASCII.GetString(reply.Bytes.Span).TrimEnd();

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class FrozenClock : TimeProvider
    {
        public override long GetTimestamp() => 0;
    }
}

using System.Text.Json;
using AkkaKv.Cli.Bench;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Bench;

public sealed class BenchCommandTests : IDisposable
{
    // A number of operations, not a time: a busy machine may complete none in any given time.
    private static readonly string[] Short = ["bench", "--operations", "200", "--warmup", "50ms", "--connections", "4", "--keys", "20", "--value-size", "100", "-o", "json"];

    private readonly FakeStore _store = new();

    public void Dispose() => _store.Dispose();

    [Fact]
    public void A_slow_response_delays_the_operations_that_were_due_meanwhile()
    {
        var schedule = new SendSchedule(first: 0, interval: 10);

        schedule.Advance(responseTime: 17);
        (schedule.DueAt, schedule.Delay).ShouldBe((10, 7));
        schedule.Advance(responseTime: 1);
        (schedule.DueAt, schedule.Delay).ShouldBe((20, 0));
    }

    [Theory]
    [InlineData("--pipeline=1")]
    [InlineData("--pipeline=3")]
    [InlineData("--rate=2000")]
    public async Task It_preloads_then_measures_the_mix(string pace)
    {
        var bench = await CliRun.AgainstAsync(_store, [.. Short, pace, "--w", "2", "--distribution", "zipf"]);

        bench.Code.ShouldBe(ExitCode.Ok, bench.Error);
        _store.KeyCount.ShouldBe(20);
        _store.Values("/kv/bench/key-0000000019").ShouldHaveSingleItem().Length.ShouldBe(100);
        using var document = JsonDocument.Parse(bench.Out);
        var report = document.RootElement;
        report.GetProperty("reads").GetProperty("count").GetInt64().ShouldBeGreaterThan(0);
        report.GetProperty("writes").GetProperty("count").GetInt64().ShouldBeGreaterThan(0);
        report.GetProperty("misses").GetInt64().ShouldBe(0);
        report.GetProperty("errors").EnumerateObject().ShouldBeEmpty();
        report.GetProperty("reads").GetProperty("p50").GetDouble().ShouldBeLessThanOrEqualTo(report.GetProperty("reads").GetProperty("max").GetDouble());
    }

    [Fact]
    public async Task A_measurement_with_misses_is_void()
    {
        var bench = await CliRun.AgainstAsync(_store, [.. Short, "--no-preload", "--read-share", "1"]);

        bench.Code.ShouldBe(ExitCode.MeasurementVoid, bench.Error);
        bench.Error.ShouldContain("this measurement is invalid");
        using var document = JsonDocument.Parse(bench.Out);
        document.RootElement.GetProperty("misses").GetInt64().ShouldBeGreaterThan(0);
        document.RootElement.GetProperty("isVoid").GetBoolean().ShouldBeTrue();
        document.RootElement.GetProperty("voidBecause")[0].GetString().ShouldNotBeNull().ShouldContain("reads found no value");
        _store.KeyCount.ShouldBe(0);
    }

    [Fact]
    public async Task Errors_are_counted_by_kind_and_broken_connections_are_replaced()
    {
        int requests = 0;
        _store.Before = _ => Interlocked.Increment(ref requests) % 10 == 0 ? FakeAnswer.Problem(503, "busy", "not-attempted", retryable: true) : null;
        int answers = 0;
        _store.After = _ => Interlocked.Increment(ref answers) % 25 == 0 ? FakeAnswer.Abort : null;

        var bench = await CliRun.AgainstAsync(_store, [.. Short, "--no-preload"]);

        bench.Code.ShouldBe(ExitCode.MeasurementVoid, bench.Error);
        using var document = JsonDocument.Parse(bench.Out);
        var report = document.RootElement;
        var errors = report.GetProperty("errors").Deserialize<Dictionary<string, long>>().ShouldNotBeNull();
        errors["http 503"].ShouldBeGreaterThan(0);
        errors["connection lost"].ShouldBeGreaterThan(0);
        (errors.Values.Sum() + report.GetProperty("reads").GetProperty("count").GetInt64() + report.GetProperty("writes").GetProperty("count").GetInt64()).ShouldBe(200);
    }

    [Fact]
    public async Task A_duration_ends_a_measurement_that_has_not_reached_its_operations()
    {
        _store.Before = _ => FakeAnswer.Hang;

        var bench = await CliRun.AgainstAsync(_store, [.. Short, "--no-preload", "--duration", "50ms"]);

        bench.Code.ShouldBe(ExitCode.Unavailable);
        bench.Error.ShouldContain("nothing was measured: no response arrived in time");
    }

    [Fact]
    public async Task Several_endpoints_and_threads_share_the_work()
    {
        using var second = new FakeStore();

        var bench = await CliRun.RunAsync([.. Short, "--threads", "2", "--read-share", "0", "-e", _store.Url.ToString(), "-e", second.Url.ToString()]);

        bench.Code.ShouldBe(ExitCode.Ok, bench.Error);
    }

    [Fact]
    public async Task Each_endpoint_gets_requests()
    {
        using var second = new FakeStore();
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        _store.Before = second.Before = _ =>
        {
            if (_store.KeyCount > 0 && second.KeyCount > 0)
                stop.Cancel();
            return null;
        };

        await CliRun.RunAsync(["bench", "--no-preload", "--duration", "1h", "--connections", "2", "--threads", "2", "-e", _store.Url.ToString(), "-e", second.Url.ToString()], cancellation: stop.Token);

        _store.KeyCount.ShouldBePositive();
        second.KeyCount.ShouldBePositive();
    }

    [Fact]
    public async Task Nothing_there_is_exit_code_5()
    {
        using var closed = new ClosedPort();

        var bench = await CliRun.RunAsync(["bench", "--operations", "4", "--warmup", "1ms", "--no-preload", "-e", closed.Url.ToString()]);

        bench.Code.ShouldBe(ExitCode.Unavailable);
        bench.Error.ShouldContain("nothing was measured: operations failed (no connection");
    }

    [Fact]
    public async Task The_preload_writes_a_key_again_until_it_is_acknowledged()
    {
        int writes = 0;
        _store.Before = request => request.Method == "PUT" && Interlocked.Increment(ref writes) is <= 30 and var write
            ? write % 2 == 0 ? FakeAnswer.Abort : FakeAnswer.Problem(503, "not-ready", "not-attempted", retryable: true)
            : null;

        var bench = await CliRun.AgainstAsync(_store, [.. Short, "--read-share", "1"]);

        bench.Code.ShouldBe(ExitCode.Ok, bench.Error);
        _store.KeyCount.ShouldBe(20);
    }

    [Fact]
    public async Task A_preload_that_can_not_be_completed_measures_nothing()
    {
        _store.Before = request => request.Path.EndsWith('7') ? FakeAnswer.Problem(503, "not-ready", "not-attempted", retryable: true) : null;
        var options = new BenchOptions
        {
            Target = "akkakv",
            Endpoints = [_store.Url],
            Connections = 4,
            Keys = 20,
            PreloadPatience = TimeSpan.FromMilliseconds(300),
        };

        var report = await new BenchEngine(options).RunAsync(CancellationToken.None);

        report.VoidBecause.ShouldHaveSingleItem().ShouldContain("of 20 keys could not be written before the measurement");
        report.Reads.Count.ShouldBe(0);
    }

    [Fact]
    public async Task An_interrupt_ends_the_preload_and_the_measurement()
    {
        using var stop = new CancellationTokenSource();
        _store.Before = _ =>
        {
            stop.Cancel();
            return FakeAnswer.Hang;
        };

        var bench = await CliRun.RunAsync(["bench", "--duration", "1h", "-e", _store.Url.ToString()], cancellation: stop.Token);

        bench.Code.ShouldBe(ExitCode.Interrupted);
    }

    [Fact]
    public async Task For_people_it_is_a_table()
    {
        var bench = await CliRun.AgainstAsync(_store, "bench", "--operations", "10", "--warmup", "20ms", "--connections", "2", "--keys", "5");

        bench.Code.ShouldBe(ExitCode.Ok, bench.Error);
        bench.Out.ShouldContain("P99.9");
        bench.Out.ShouldContain("throughput");
        bench.Out.ShouldContain("CPU steal");
    }
}

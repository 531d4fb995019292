using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;

namespace AkkaKv.Client.Benchmarks.Operations;

/// <summary>The operations of <see cref="IAkkaKvClient"/>, through any interface. A failed call ends the process.</summary>
internal sealed class OperationWorkload : IWorkload
{
    private const int Callers = 48;
    private const int Many = 100;
    private const int LargeKeys = 8;

    private static readonly RequestOptions Plain = RequestOptions.Default;
    private static readonly RequestOptions Replacing = Plain with { Order = WriteOrder.Replace };
    private static readonly RequestOptions Head = Plain with { WithoutValues = true };

    private readonly Interfaces _interfaces;
    private readonly Inputs _inputs;
    private readonly PutRequest _small;
    private readonly PutRequest _large;
    private readonly PutRequest _strong;
    private readonly Dictionary<string, ICalls> _opened = [];
    private int _changes;

    public OperationWorkload(int seed, Interfaces interfaces)
    {
        (_interfaces, _inputs) = (interfaces, new Inputs(seed));
        _strong = new PutRequest(_inputs.ValueOf(100), "application/octet-stream");
        _small = _strong with { LastWriteWins = true };
        _large = _small with { Value = _inputs.ValueOf(1_000_000) };
    }

    public void Dispose() => _interfaces.Dispose();

    /// <summary>Runs INTERFACE:OPERATION for a number of milliseconds. The rate is null if the interface lacks the operation.</summary>
    public async Task<object> RunAsync(string command, int number)
    {
        string[] names = command.Split(':');
        if (!_opened.TryGetValue(names[0], out ICalls? calls))
            await FillAsync(_opened[names[0]] = calls = await _interfaces.OpenAsync(names[0]));
        (int callers, Func<int, Task> call) = OperationOf(calls, names[1]);
        try
        {
            return new { rate = await _inputs.RateAsync(callers, number, (_, key) => call(key)) };
        }
        catch (NotSupportedException)
        {
            return new { rate = (double?)null };
        }
    }

    private static async Task RequireAsync<T>(Task<T> call, Func<T, bool> isRight)
    {
        if (await call is var result && !isRight(result))
            throw new IOException($"The measurement is void: a call has returned {result}.");
    }

    private static Task RequireAsync(Task<bool> call) => RequireAsync(call, static isRight => isRight);

    private static async Task BothAsync(Task first, Func<Task> second)
    {
        await first;
        await second();
    }

    private Task FillAsync(ICalls calls) => Parallel.ForAsync(0, Inputs.Keys, async (key, _) =>
    {
        await calls.PutAsync(KeyOf("small", key), _small, Plain);
        await calls.PutAsync(KeyOf("strong:small", key), _strong, Plain);
        if (key < LargeKeys)
            await calls.PutAsync(KeyOf("large", key), _large, Replacing);
    });

    private (int Callers, Func<int, Task> Call) OperationOf(ICalls calls, string name) => name switch
    {
        "put" => (Callers, key => calls.PutAsync(KeyOf("small", key), _small, Plain)),
        "put-1-MB" => (2, key => calls.PutAsync(KeyOf("large", key % LargeKeys), _large, Replacing)),
        "get" => (Callers, key => RequireAsync(calls.GetAsync(KeyOf("small", key), Plain))),
        "get-1-MB" => (4, key => RequireAsync(calls.GetAsync(KeyOf("large", key % LargeKeys), Plain))),
        "head" => (Callers, key => RequireAsync(calls.GetAsync(KeyOf("small", key), Head))),
        "head-1-MB" => (4, key => RequireAsync(calls.GetAsync(KeyOf("large", key % LargeKeys), Head))),
        "replace" => (Callers, key => calls.ReplaceAsync(KeyOf("replaced", key), _small)),
        "put-delete" => (Callers, key => BothAsync(
            calls.PutAsync(KeyOf("brief", key), _small, Plain), () => calls.DeleteAsync(KeyOf("brief", key)))),
        "put-100-keys" => (4, key => calls.PutManyAsync(KeysOf("small", key), _small)),
        "get-100-keys" => (4, key => RequireAsync(calls.GetManyAsync(KeysOf("small", key)))),
        "put-delete-100-keys" => (4, key => BothAsync(
            calls.PutManyAsync(KeysOf("brief", key), _small), () => calls.DeleteManyAsync(KeysOf("brief", key)))),
        "increment" => (Callers, key => calls.PutAsync(KeyOf("counters", key), new Update().Increment("").ToPut(), Plain)),
        "update-100-fields" => (4, key => calls.PutAsync(KeyOf("maps", key % Many), FieldsOf(key).ToPut(), Plain)),
        "strong-put" => (Callers, key => calls.PutAsync(KeyOf("strong:small", key), _strong, Plain)),
        "strong-put-new" => (Callers, _ => calls.PutAsync(
            EntryKey.FromText("strong:new", $"key-{Interlocked.Increment(ref _changes)}"), _strong, Plain)),
        "transact-2-buckets" => (Callers, key => calls.TransactAsync(_inputs.Names[key % Inputs.Keys])),
        "strong-get" => (Callers, key => RequireAsync(calls.GetAsync(KeyOf("strong:small", key), Plain))),
        "execute-2-steps" => (Callers, key => RequireAsync(calls.ExecuteAsync(StepsOf(key, 2)))),
        "execute-100-steps" => (4, key => RequireAsync(calls.ExecuteAsync(StepsOf(key % Many, Many)))),
        "list-10-keys" => (2, _ => RequireAsync(calls.ListAsync("small", 10), static keys => keys > 0)),
        "list-1000-keys" => (2, _ => RequireAsync(calls.ListAsync("small", Inputs.Keys), static keys => keys > Many)),
        "count" => (2, _ => RequireAsync(calls.CountAsync("small"), static keys => keys == Inputs.Keys)),
        "id" => (Callers, _ => calls.NextIdsAsync(1)),
        "1000-ids" => (4, _ => calls.NextIdsAsync(1000)),
        "decode-id" => (Callers, key => calls.DecodeIdAsync((1L + key) << 32)),
        "list-buckets" => (2, _ => calls.ListBucketsAsync()),
        "get-bucket" => (2, _ => calls.GetBucketAsync("small")),
        "configure-bucket" => (1, _ => calls.ConfigureBucketAsync("configured", TimeSpan.FromHours(++_changes))),
        "put-empty-bucket" => (1, key => BothAsync(
            calls.PutAsync(KeyOf("emptied", key), _small, Plain), () => calls.EmptyBucketAsync("emptied"))),
        "watch-put" => (4, key => calls.WatchAsync(KeyOf("watched", key), () => calls.PutAsync(KeyOf("watched", key), _small, Plain))),
        _ => throw new ArgumentException($"There is no operation {name}.", nameof(name)),
    };

    private EntryKey KeyOf(string bucket, int number) => EntryKey.FromText(bucket, _inputs.Names[number % Inputs.Keys]);

    private EntryKey[] KeysOf(string bucket, int first) => [.. Enumerable.Range(first, Many).Select(one => KeyOf(bucket, one))];

    private Update FieldsOf(int number) => _inputs.Names.Take(Many).Aggregate(new Update(), (all, name) => all.Set($"/{name}", number));

    // The keys share a tag.
    private StrongRequest StepsOf(int tag, int steps) => new($"strong:steps-{steps}", [.. _inputs.Names.Take(steps).Select(name =>
        new StrongStep(StepKind.Put, Encoding.UTF8.GetBytes($"{{{tag}}}{name}")) { Value = _strong.Value })]);
}

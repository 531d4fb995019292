using AkkaKv.Api;
using AkkaKv.Serving;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>Reports the calls that reach a node's actors, by their names. Commands wait for the result of that report.</summary>
internal sealed class ObservedCommands(ICommandStore inner, Func<string, Task> before) : ICommandStore
{
    public bool IsWatched => inner.IsWatched;

    public TransactionLimits TransactionLimits => inner.TransactionLimits;

    public async ValueTask<KvResult<CommandReply>> RunAsync(EntryKey key, byte[][] command, bool isResp3, RequestOptions options)
    {
        await before(nameof(RunAsync));
        return await inner.RunAsync(key, command, isResp3, options);
    }

    public async ValueTask<int> RunAllAsync(string bucket, ArraySegment<PipelinedCommand> commands, bool isResp3, RequestOptions options)
    {
        await before(nameof(RunAllAsync));
        return await inner.RunAllAsync(bucket, commands, isResp3, options);
    }

    public async ValueTask<bool> TryReadAllAsync(string bucket, PipelinedCommand[] reads, bool isResp3, RequestOptions options)
    {
        await before(nameof(TryReadAllAsync));
        return await inner.TryReadAllAsync(bucket, reads, isResp3, options);
    }

    public ICommandTransaction Begin(AttemptOptions attempt)
    {
        _ = before(nameof(Begin));
        return inner.Begin(attempt);
    }

    public bool OrdersReads(string bucket, RequestOptions options) => inner.OrdersReads(bucket, options);

    public ValueTask<(KvError? Error, bool IsOutage)> TransactAsync(
        ITransactionBody body, TransactionTraits traits, AttemptOptions options, TimeProvider clock) =>
        inner.TransactAsync(body, traits, options, clock);

    public bool Repeats(KvError error, int tries, string bucket, RequestOptions options) => inner.Repeats(error, tries, bucket, options);

    public int CopiesOf(string bucket, RequestOptions options) => inner.CopiesOf(bucket, options);

    public void Serve(ProgramRunner run) => inner.Serve(run);

    public void ServeKeyScripts(KeyScriptRunner run) => inner.ServeKeyScripts(run);
}

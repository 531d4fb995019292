using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;

namespace AkkaKv.Client.Benchmarks.Operations;

/// <summary>The public messages, by <c>Ask</c> to the gateway of an embedded node.</summary>
internal sealed class MessageCalls(ActorSystem system, IActorRef gateway) : ICalls
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    public async Task<bool> GetAsync(EntryKey key, RequestOptions options) =>
        (await AskAsync<KvGetResponse>(new KvGet(key) { Options = options }, static read => read.Error)).Siblings.Count > 0;

    public Task PutAsync(EntryKey key, PutRequest put, RequestOptions options) =>
        AskAsync<KvWriteResponse>(new KvPut(key, put) { Options = options }, static write => write.Error);

    public Task DeleteAsync(EntryKey key) => AskAsync<KvWriteResponse>(new KvDelete(key), static write => write.Error);

    public async Task<int> ListAsync(string bucket, int limit) =>
        (await AskAsync<KvKeysResponse>(new KvListKeys(new(bucket) { Limit = limit }), static list => list.Error)).Page!.Keys.Count;

    public Task NextIdsAsync(int count) => AskAsync<KvIdsResponse>(new KvNextIds(IdScheme.Snowflake, count), static ids => ids.Error);

    public async Task WatchAsync(EntryKey key, Func<Task> write)
    {
        TaskCompletionSource begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
        IActorRef subscriber = system.ActorOf(Props.Create(() => new SubscriberActor(begun, changed)));
        gateway.Tell(new KvSubscribe(WatchQuery.Of(key)), subscriber);
        await begun.Task;
        await write();
        await changed.Task;
        system.Stop(subscriber);
    }

    public async Task<bool> ExecuteAsync(StrongRequest request) =>
        (await AskAsync<KvExecuteResponse>(new KvExecute(request), static done => done.Error)).Result!.Succeeded;

    private async Task<T> AskAsync<T>(object request, Func<T, KvError?> errorOf)
    {
        T response = await gateway.Ask<T>(request, Patience);
        return errorOf(response) is { } error ? throw new AkkaKvException(error) : response;
    }

    private sealed class SubscriberActor : ReceiveActor
    {
        public SubscriberActor(TaskCompletionSource begun, TaskCompletionSource changed) =>
            Receive<KvChanged>(change => _ = (change.Event.Kind == KeyEventKind.Put ? changed : begun).TrySetResult());
    }
}

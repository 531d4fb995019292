using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Fakes;

namespace AkkaKv.Client.Tests.Sending;

public sealed class OrderedCallTests
{
    [Theory]
    [InlineData(WriteOrder.Replace, "replace")]
    [InlineData(WriteOrder.IfUnchanged, "if-unchanged")]
    public async Task A_write_without_a_context_is_sent_once_with_its_order(WriteOrder order, string text)
    {
        using var store = new FakeStore { After = request => request.Method is "PUT" or "DELETE" ? FakeAnswer.Abort : null };
        using var client = new AkkaKvClient(
            new AkkaKvClientOptions { Endpoints = [store.Url] }, TimeProvider.System, new Random(1));
        (EntryKey key, var options) = (EntryKey.FromText("b", "k"), new RequestOptions { Order = order });

        (await client.PutAsync(key, new PutRequest("v"u8.ToArray()), options)).Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);
        (await client.DeleteAsync(key, context: null, options)).Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);

        store.Node.Requests.Where(sent => sent.Path == "/kv/b/k")
            .Select(sent => $"{sent.Method} {sent.Header("X-AkkaKv-Order")}")
            .ShouldBe([$"PUT {text}", $"DELETE {text}"]);
    }
}

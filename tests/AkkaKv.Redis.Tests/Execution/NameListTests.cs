using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Redis.Tests.Security;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class NameListTests : StoreTest
{
    [Fact]
    public void A_page_of_names_takes_little_more_memory_than_its_reply()
    {
        EntryKey[] keys = [.. Enumerable.Range(0, 1000).Select(at => EntryKey.FromText("db0", $"key:{at:D12}"))];
        using var names = new NameList(OpenWithoutLogins().Gate);
        names.Add(keys);
        long before = GC.GetAllocatedBytesForCurrentThread();

        names.Add(keys);

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(30 * keys.Length);
        names.ToReply().Bytes.ToArray().ShouldBe(Reply.Bulks(keys.Concat(keys).Select(key => key.Name.ToArray())).Bytes.ToArray());
    }
}

using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Structures;

namespace AkkaKv.Extensions.Tests.Clients;

// A database of Redis keeps no siblings.
public abstract partial class ClientContract
{
    [Fact]
    public async Task No_put_replaces_a_value_of_a_database_that_came_after_its_read()
    {
        IBucket<string> bucket = client.Bucket<string>("db3", new() { Resolver = ConflictResolver.Merge<string>((left, right) => left + right) });
        Entry<string> absent = await bucket.GetEntryAsync(_name);

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => bucket.UpdateAsync(_name, old => old + "x").AsTask()));

        await Assert.ThrowsAsync<AkkaKvConflictException>(async () => await bucket.PutAsync(absent, "late"));
        (await bucket.GetAsync(_name)).ShouldBe("xxxxxxxx");
    }

    [Fact]
    public async Task The_delete_of_an_entry_in_a_database_removes_a_prolonged_value_and_keeps_a_later_one()
    {
        IBucket<string> bucket = client.Bucket<string>("db4");
        await bucket.PutAsync(_name, "first");
        Entry<string> first = await bucket.GetEntryAsync(_name);
        await bucket.PutAsync(_name, "second");
        await bucket.DeleteAsync(first);
        Entry<string> second = await bucket.GetEntryAsync(_name);
        second.Value.ShouldBe("second");

        (await client.UpdateAsync(EntryKey.FromText("db4", _name), new Update().Expire("", TimeSpan.FromHours(1)))).Error.ShouldBeNull();
        await bucket.DeleteAsync(second);

        (await bucket.GetEntryAsync(_name)).Found.ShouldBeFalse();
    }
}

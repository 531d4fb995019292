using System.Security.Cryptography;
using AkkaKv.Api;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace AkkaKv.Extensions.Tests.DataProtection;

[Collection(nameof(ClusterFixture))]
public sealed class KeyRingTests(ClusterFixture cluster)
{
    private readonly EntryKey _ring = EntryKey.FromText("strong:data-protection", ClusterFixture.NewName());

    [Fact]
    public async Task A_server_that_cannot_read_the_ring_creates_no_key_and_recovers()
    {
        await using WebApplication first = await Shop.OnAkkaKvAsync(cluster.Embedded, _ring.NameText);
        string secret = first.Services.GetDataProtector("test").Protect("text");
        bool isDown = true;
        IAkkaKvClient client = InterceptedClient.Of(cluster.Client, (_, call) =>
            isDown && call is StrongRequest { IsRead: true } ? InterceptedClient.Failed<StrongResult>() : null);
        await using WebApplication second = await Shop.OnAkkaKvAsync(client, _ring.NameText);
        IDataProtector protector = second.Services.GetDataProtector("test");

        Should.Throw<CryptographicException>(() => protector.Protect("text"));
        isDown = false;

        protector.Unprotect(secret).ShouldBe("text");
        first.Get<IKeyManager>().GetAllKeys().ShouldHaveSingleItem();
        (await cluster.Client.GetAsync(_ring)).Value.Siblings.Single().ExpiresAt.ShouldBeNull();
    }

    [Fact]
    public async Task An_overwritten_ring_is_an_error()
    {
        (await cluster.Client.PutAsync(_ring, new PutRequest("[]"u8.ToArray()))).Error.ShouldBeNull();
        await using WebApplication shop = await Shop.OnAkkaKvAsync(cluster.Client, _ring.NameText);
        Should.Throw<InvalidDataException>(() => shop.Get<IKeyManager>().GetAllKeys());
    }
}

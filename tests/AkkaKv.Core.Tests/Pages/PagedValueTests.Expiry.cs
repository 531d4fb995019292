using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Pages;

/// <summary>Plain values that are as large as paged ones.</summary>
public sealed partial class PagedValueTests
{
    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public void A_new_expiry_neither_sends_nor_logs_a_plain_value(bool isSetByCommand, bool expiresByCommand)
    {
        string text = new('v', 100_000);
        if (isSetByCommand)
            Run($"set k {text}");
        else
            Put(Owners[0], new PutRequest(Encoding.UTF8.GetBytes(text)));
        CausalContext? read = Get(Owners[0], new()).Value.Context;
        Rest();

        if (expiresByCommand)
            Run("expireat k 4000000000").ShouldBe("1");
        else
            Put(Owners[1], new Update { Context = read }.ToPut() with { ExpiresAt = DateTimeOffset.FromUnixTimeSeconds(4_000_000_000) });
        _world.Advance(TimeSpan.FromSeconds(1));

        output.WriteLine($"{NetworkBytes()} B between nodes, {Owners.Max(LogBytesOf)} B of log");
        NetworkBytes().ShouldBeLessThan(4096);
        Owners.Max(LogBytesOf).ShouldBeLessThan(1024);
        Sibling found = Get(Owners[2], new()).Value.Siblings.ShouldHaveSingleItem();
        (Encoding.UTF8.GetString(found.Value.Span), found.ExpiresAt?.ToUnixTimeSeconds()).ShouldBe((text, 4_000_000_000));
        RequireAgreement();
    }

    [Fact]
    public void An_owner_that_has_missed_a_plain_value_fetches_it_for_a_new_expiry()
    {
        _world.Loses = (_, to, message) => message is HintStoreRequest || (to.Node == Owners[2] && OrderWorld.IsAppend(message));
        Run($"set k {new string('v', 100_000)}");
        _world.Loses = static (_, _, message) => message is HintStoreRequest;

        Run("expire k 1000");
        _world.Advance(TimeSpan.FromMilliseconds(100));

        RequireAgreement();
    }
}

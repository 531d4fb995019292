using System.Text;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Tests.Access;

public sealed class GrantTests
{
    [Theory]
    [InlineData("read", "carts", "a", true)]
    [InlineData("read", null, "", true)]
    [InlineData("read", Principal.ReservedBucket, "access", false)]
    [InlineData("read@" + Principal.ReservedBucket, Principal.ReservedBucket, "access", false)]
    [InlineData("write,delete", "carts", "a", false)]
    [InlineData("read@carts", "carts", "", true)]
    [InlineData("read@carts", "carts2", "a", false)]
    [InlineData("read@carts", "strong:carts", "a", false)]
    [InlineData("read@carts", null, "", false)]
    [InlineData("read@carts/eu/é@", "carts", "eu/é@1", true)]
    [InlineData("read@carts/eu-", "carts", "eu", false)]
    [InlineData("read@carts/eu-", "carts", "", false)]
    public void A_grant_covers_only_its_bucket_and_prefix(string text, string? bucket, string key, bool mayRead)
    {
        Grant.TryParse(text, out Grant? grant).ShouldBeTrue();
        grant.ToString().ShouldBe(text);
        new Principal("ann", [grant]).Has(Permissions.Read, bucket, Encoding.UTF8.GetBytes(key)).ShouldBe(mayRead);
    }

    [Theory]
    [InlineData("")]
    [InlineData("none")]
    [InlineData("127")]
    [InlineData("read,")]
    [InlineData("read@")]
    [InlineData("read@*")]
    [InlineData("read@carts/")]
    [InlineData("read@carts\n")]
    [InlineData("users@carts")]
    public void A_malformed_grant_is_refused(string text) => Grant.TryParse(text, out _).ShouldBeFalse();
}

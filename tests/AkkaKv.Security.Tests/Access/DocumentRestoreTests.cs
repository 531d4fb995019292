using System.Text;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Tests.Access;

public sealed class DocumentRestoreTests
{
    private const string Stored = """
        {"format":2,"cluster":"old","id":"00000000-0000-0000-0000-000000000001","revision":3,"isSetUp":true,"restoredFrom":"older",
         "users":{"admin":{"roles":["readonly"]}},"roles":{},"revoked":["A1"],
         "tokens":[{"id":"t","user":"admin","kind":0,"hash":"00","expiresAt":"2120-01-01T00:00:00Z"}]}
        """;

    private static readonly AccessDocument Saved = AccessDocument.Decode(Encoding.UTF8.GetBytes(Stored));

    private static readonly AccessDocument Fresh =
        AccessDocument.Empty("new", DateTimeOffset.UnixEpoch) with { Users = Saved.Users.SetItem("admin", new User(["admin"])) };

    [Fact]
    public void Only_restored_users_have_the_format_that_older_releases_refuse()
    {
        Saved.RestoredFrom.ShouldBe("older");
        Encoding.UTF8.GetString(Fresh.WithRevocationsOf(Saved).Encode()).ShouldNotContain("restoredFrom");
        DocumentRestore.WhyKept(Fresh, Saved).ShouldBeNull();
    }

    [Fact]
    public void A_token_of_a_namesake_with_fewer_roles_does_not_become_that_of_an_administrator() =>
        Fresh.WithUsersOf(Saved).Tokens.ShouldBeEmpty();

    [Theory]
    [InlineData("\"A1\"", "null")]
    [InlineData("\"readonly\"", "null")]
    [InlineData("{}", """{"r":["fly"]}""")]
    [InlineData("]}}", """],"password":{"iterations":0,"salt":"","hash":""}}}""")]
    public void A_damaged_document_is_refused(string part, string damage) =>
        DocumentRestore.Read(Encoding.UTF8.GetBytes(Stored.Replace(part, damage, StringComparison.Ordinal))).Error!.Detail.ShouldContain("damaged");
}

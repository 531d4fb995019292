using AkkaKv.Tests.Shared;

namespace AkkaKv.Redis.Tests.Security;

/// <summary>Starts a node with the users admin and shop for each test.</summary>
public abstract class SecurityTest : StoreTest
{
    private protected const string AsAdmin = $"auth admin {TestAccess.Password}";
    private protected const string AsShop = $"auth shop {TestAccess.Password}";

    private protected TestAccess Users { get; private set; } = null!;

    private protected TestNode Node { get; private set; } = null!;

    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        Users = await TestAccess.StartAsync();
        await Users.SetUserAsync("shop", "read,write@db0/a", "read@channels/a", "read@memcached/a");
        Users.Events.Clear();
        Node = new TestNode(Store).Open(Users.Access);
    }

    public override ValueTask DisposeAsync()
    {
        Users.Dispose();
        return base.DisposeAsync();
    }

    private protected static string LoginOf(string user, bool isMemcached, string secret = TestAccess.Password) =>
        isMemcached ? $"set auth 0 0 {user.Length + 1 + secret.Length};{user} {secret}" : $"auth {user} {secret}";
}

using AkkaKv.Tests.Shared;

namespace AkkaKv.Security.Tests.Access;

/// <summary>A cluster with the users admin and ann.</summary>
internal static class AccessTest
{
    public static async Task<TestAccess> WithAnnAsync()
    {
        TestAccess test = await TestAccess.StartAsync();
        await test.SetUserAsync("ann", "read@carts");
        return test;
    }
}

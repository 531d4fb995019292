using System.Text;
using AkkaKv.Tests.Shared;

namespace AkkaKv.AspNetCore.Tests.Access;

internal static class Credentials
{
    public static string Basic(string user, string password = TestAccess.Password) =>
        $"Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}"))}";

    public static Task<TestServer> ServeAsync(this TestAccess test) => TestServer.StartAsync(node: new FakeAkkaKv { Access = test.Access });

    /// <param name="request">The method, the target and perhaps a JSON body in single quotes, separated by spaces.</param>
    public static Task<HttpResponseMessage> SendAsAsync(this TestServer server, string user, string request)
    {
        string[] parts = request.Replace('\'', '"').Split(' ', 3);
        StringContent? body = parts is [_, _, var json] ? new(json, Encoding.UTF8, "application/json") : null;
        return server.SendAsync(parts[0], parts[1], body, ("Authorization", Basic(user)));
    }
}

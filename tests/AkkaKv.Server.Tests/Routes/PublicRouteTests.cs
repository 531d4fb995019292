using AkkaKv.Server.Routes;
using Microsoft.AspNetCore.Routing;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
public sealed class PublicRouteTests(ServedNode node)
{
    // The table of permissions does not see these routes, and a new release of the reference page may add some.
    [Fact]
    public async Task The_API_reference_serves_only_its_known_routes_without_a_login()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(node.Facade());
        IEndpointRouteBuilder routes = server.App;
        routes.DataSources.Clear();

        OptionalRoutes.MapReference(routes);

        IEnumerable<RouteEndpoint> endpoints = routes.DataSources.SelectMany(source => source.Endpoints).Cast<RouteEndpoint>();
        endpoints.Select(endpoint => endpoint.RoutePattern.RawText).ShouldBe(
            ["/openapi.json", "/scalar/{documentName?}", "/scalar/favicon.svg", "/scalar/scalar.aspnetcore.js", "/scalar/scalar.js"],
            ignoreOrder: true);
    }
}

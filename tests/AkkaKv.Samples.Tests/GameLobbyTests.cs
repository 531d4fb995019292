using System.Net;
using System.Net.Http.Json;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using AkkaKv.Cluster.Tests.Processes;
using GameLobby;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Samples.Tests;

public sealed class GameLobbyTests
{
    [Fact]
    public async Task A_room_admits_four_players_and_outlives_the_server_of_its_actor()
    {
        using var data = new TempDirectory();
        int port = FreePorts.TakeRow(3);
        await using SampleHost<Room> first = Server(1), second = Server(2), third = Server(3);
        SampleHost<Room>[] servers = [third, second, first];
        HttpClient[] http = [.. servers.Select(server => server.CreateClient())];
        foreach (HttpClient each in http)
            await SendAsync(each, HttpMethod.Get, "/health");

        HttpResponseMessage[] joins = await Task.WhenAll(
            Enumerable.Range(0, 9).Select(player => SendAsync(http[player % 3], HttpMethod.Put, $"/rooms/chess/p{player}")));
        string[] admitted = [.. Enumerable.Range(0, 9).Where(player => joins[player].IsSuccessStatusCode).Select(player => $"p{player}")];
        admitted.Length.ShouldBe(4);
        joins.Count(join => join.StatusCode == HttpStatusCode.Conflict).ShouldBe(5);

        int owner = Array.IndexOf(await Task.WhenAll(servers.Select(HasRoomAsync)), true);
        await servers[owner].DisposeAsync();
        HttpClient other = http[(owner + 1) % 3];
        (await SendAsync(other, HttpMethod.Put, "/rooms/chess/late")).StatusCode.ShouldBe(HttpStatusCode.Conflict);
        await SendAsync(other, HttpMethod.Delete, $"/rooms/chess/{admitted[0]}");
        await SendAsync(other, HttpMethod.Put, "/rooms/chess/late");
        Room listed = (await other.GetFromJsonAsync<Room[]>("/rooms")).ShouldHaveSingleItem();
        listed.Players.ShouldBe([.. admitted[1..], "late"], ignoreOrder: true);

        SampleHost<Room> Server(int number) =>
            new(("Server", $"{number}"), ("FirstPort", $"{port}"), ("Data", data.Path), ("Logging:LogLevel:Default", "None"));
    }

    private static async Task<bool> HasRoomAsync(SampleHost<Room> server)
    {
        IActorRef region = server.Services.GetRequiredService<IRequiredActor<RoomActor>>().ActorRef;
        return (await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Wait.Long)).Shards.Count > 0;
    }

    private static Task<HttpResponseMessage> SendAsync(HttpClient http, HttpMethod method, string path) =>
        Wait.ForAsync($"{method} {path} is served", async () =>
        {
            HttpResponseMessage response = await http.SendAsync(new HttpRequestMessage(method, path));
            return response.StatusCode == HttpStatusCode.ServiceUnavailable ? null : response;
        });
}

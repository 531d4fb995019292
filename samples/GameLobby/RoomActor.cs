using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;

namespace GameLobby;

/// <summary>The players who wait for one game, in the order of their arrival.</summary>
public sealed record Room(string[] Players)
{
    public const int PlayersMax = 4;

    public Room Join(string player) => Players.Length == PlayersMax || Players.Contains(player) ? this : new([.. Players, player]);

    public Room Leave(string player) => new([.. Players.Where(other => other != player)]);
}

public abstract record RoomRequest(string Room, string Player);

public sealed record JoinRequest(string Room, string Player) : RoomRequest(Room, Player);

public sealed record LeaveRequest(string Room, string Player) : RoomRequest(Room, Player);

/// <summary>The players after a request, or the error of the store.</summary>
public sealed record RoomResponse(string[] Players, string? Error = null);

/// <summary>Runs the requests of one room in turn, so that their writes do not conflict. It may restart on any server.</summary>
/// <remarks>The bucket is strong: a room never has too many players, even if a split of the Akka cluster starts its actor twice.</remarks>
public sealed class RoomActor : ReceiveActor
{
    private readonly IBucket<Room> _rooms;

    public RoomActor(IBucket<Room> rooms)
    {
        _rooms = rooms;
        ReceiveAsync<JoinRequest>(join => ChangeAsync(join.Room, room => room.Join(join.Player)));
        ReceiveAsync<LeaveRequest>(leave => ChangeAsync(leave.Room, room => room.Leave(leave.Player)));
    }

    private async Task ChangeAsync(string name, Func<Room, Room> change)
    {
        try
        {
            Room room = await _rooms.UpdateAsync(name, old => change(old ?? new Room([])));
            Sender.Tell(new RoomResponse(room.Players));
        }
        catch (AkkaKvException failed)
        {
            Sender.Tell(new RoomResponse([], failed.Message));
        }
    }
}

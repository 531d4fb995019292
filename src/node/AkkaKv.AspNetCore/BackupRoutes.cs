using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>The routes of exports and backups: the keys and floors of the cluster, and the checkpoints of this node.</summary>
internal sealed class BackupRoutes(Lazy<IAkkaKvNode> node)
{
    private const string Checkpoints = "/cluster/checkpoints";

    private const long FollowerAuditMillis = 3_600_000;

    // The files hold all keys, and the hashes of the passwords.
    private static readonly RoutePermissions OfCheckpoints =
        RoutePermissions.Of(Permissions.Operator | Permissions.Read | Permissions.Users);

    private volatile AuditedFollower? _follower;

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/cluster/keys", [HttpMethods.Get], KeysAsync).WithMetadata(RoutePermissions.ByHandler);
        routes.MapOrder("/cluster/floors", RoutePermissions.Members, StrictJson.Bodies.FloorsOrder, RaiseFloorsAsync);
        routes.MapOrder("/cluster/backup", OfCheckpoints, StrictJson.Bodies.BackupOrder, RelayAsync);
        routes.MapPlain(Checkpoints, [HttpMethods.Post], OfCheckpoints, OpenAsync);
        routes.MapPlain(Checkpoints + "/{id}", [HttpMethods.Delete], OfCheckpoints, CloseAsync);
        routes.MapPlain(Checkpoints + "/{id}/{file}/{offset:long:min(0)}", [HttpMethods.Get], OfCheckpoints, ReadAsync);
    }

    private async Task KeysAsync(HttpContext context)
    {
        IQueryCollection query = context.Request.Query;
        if ((ProblemOf(query, out ulong cursor) ?? Caller.Check(context, Permissions.Read, query["bucket"])) is { } problem)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        KvResult<KeyPage> page = await node.Value.ScanAsync(query["bucket"], cursor, context.RequestAborted);
        await JsonReply.WriteAsync(context, page, KeysBody.Of, PlainJson.Bodies.KeysBody);
    }

    // The values of a repeated parameter are joined by commas, which are invalid in a cursor and in a bucket.
    private static ProblemDocument? ProblemOf(IQueryCollection query, out ulong cursor)
    {
        cursor = 0;
        if (query.Keys.FirstOrDefault(static name => name is not ("bucket" or "cursor")) is { } unknown)
            return Problems.UnknownQuery(unknown, "bucket, cursor", null);
        string? text = query["cursor"];
        return text is null || CursorText.TryParse(text, out cursor)
            ? null
            : Problems.InvalidQuery("cursor", text, CursorText.Required, null);
    }

    private async Task RaiseFloorsAsync(HttpContext context, FloorsOrder order)
    {
        if (order.NowMillis <= 0)
        {
            await ProblemWriter.WriteAsync(context, Problems.OrderIncomplete("\"nowMillis\", the time of your clock"));
            return;
        }

        Caller.Of(context).Audit(context, "raise the floors of versions and ids");
        KvResult<FloorsReceipt> result = node.Value is IFloorAdmin floors
            ? await floors.RaiseFloorsAsync(order, context.RequestAborted)
            : RequestErrors.ChangeRefused("The program has replaced its node by one without floors. Ask another member.");
        await JsonReply.WriteAsync(context, result, PlainJson.Bodies.FloorsReceipt);
    }

    private async Task RelayAsync(HttpContext context, BackupOrder order)
    {
        if (order.Members is null)
        {
            await ProblemWriter.WriteAsync(context, Problems.OrderIncomplete("\"action\" and \"members\""));
            return;
        }

        if (order is { Action: BackupAction.Cut, From.Count: > 0 })
            AuditFollower(context);
        else if (order.Action is BackupAction.Cut or BackupAction.Open)
            Caller.Of(context).Audit(context, order.Action == BackupAction.Cut ? "pause writes for a backup" : "begin a backup");
        KvResult<BackupReceipt> result = node.Value is IBackupRelay relay
            ? await relay.SendAsync(order, context.RequestAborted)
            : RequestErrors.ChangeRefused("The program has replaced its node by one without backups. Ask another member.");
        await JsonReply.WriteAsync(context, result, PlainJson.Bodies.BackupReceipt);
    }

    // An entry for each instant would push the changes of members and users out of the audit log within days.
    private void AuditFollower(HttpContext context)
    {
        var caller = Caller.Of(context);
        var now = new AuditedFollower(caller.Principal?.Name, Caller.SourceOf(context), Environment.TickCount64 / FollowerAuditMillis);
        if (now == _follower)
            return;
        _follower = now;
        caller.Audit(context, "pause writes for a continuous backup; its further instants of this hour are not logged");
    }

    private async Task OpenAsync(HttpContext context)
    {
        Caller.Of(context).Audit(context, "begin a backup");
        if (RequestBodies.IsAnnounced(context.Request))
            await ProblemWriter.WriteAsync(context, Problems.UnexpectedBody());
        else
            await ReplyAsync(context, await node.Value.OpenCheckpointAsync(context.RequestAborted));
    }

    private async Task CloseAsync(HttpContext context) =>
        await ReplyAsync(context, await node.Value.CloseCheckpointAsync(Part(context, "id"), context.RequestAborted));

    private async Task ReadAsync(HttpContext context)
    {
        long offset = long.Parse(Part(context, "offset"), CultureInfo.InvariantCulture);
        (string id, string file) = (Part(context, "id"), Part(context, "file"));
        using IMemoryOwner<byte> rented = MemoryPool<byte>.Shared.Rent(ICheckpoints.PartBytesMax);
        Memory<byte> buffer = rented.Memory[..ICheckpoints.PartBytesMax];
        KvResult<PartRead> read = await node.Value.ReadIntoAsync(id, file, offset, buffer, context.RequestAborted);
        if (!read.TryGetValue(out PartRead? part, out KvError? error))
        {
            await ProblemWriter.WriteAsync(context, Problems.Of(error));
            return;
        }

        (context.Response.ContentType, context.Response.ContentLength) = ("application/octet-stream", part.Bytes);
        await context.Response.StartAsync(context.RequestAborted);

        // The web server would otherwise divide the part into blocks of 4 KiB, and pin each of them for the socket.
        PipeWriter body = context.Response.BodyWriter;
        buffer[..part.Bytes].CopyTo(body.GetMemory(part.Bytes));
        body.Advance(part.Bytes);
        await body.FlushAsync(context.RequestAborted);
    }

    private static string Part(HttpContext context, string name) => (string)context.Request.RouteValues[name]!;

    private static Task ReplyAsync(HttpContext context, KvResult<CheckpointInfo> result) =>
        JsonReply.WriteAsync(context, result, PlainJson.Bodies.CheckpointInfo);

    private sealed record AuditedFollower(string? User, RequestSource Source, long Hour);
}

/// <summary>A page of a scan.</summary>
internal sealed record KeysBody(IReadOnlyList<KeyBody> Keys, string? NextCursor, bool IsComplete, IReadOnlyList<string> MissingOwners)
{
    public static KeysBody Of(KeyPage page) => new(
        [.. page.Keys.Select(static key => new KeyBody(key.Bucket, key.Name))],
        CursorText.Format(page.NextCursor),
        page.IsComplete,
        page.MissingOwners);
}

/// <summary>A key in a page of a scan.</summary>
internal sealed record KeyBody(string Bucket, ReadOnlyMemory<byte> KeyBase64);

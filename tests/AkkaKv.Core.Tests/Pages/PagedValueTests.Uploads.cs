using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Pages;

public sealed partial class PagedValueTests
{
    private const int UploadPieces = 4;
    private const long UploadMillis = 1234;

    private static readonly UploadStep UploadCommit = new(UploadVerb.Commit, Id: 7, UploadPieces + 2);

    [Fact]
    public void An_upload_replaces_a_value_only_at_its_commit_and_survives_sweeps_and_repeated_steps()
    {
        Fill(2000, "rpush", "old#");
        Run("expire k 100000");

        foreach (UploadStep step in UploadSteps())
        {
            Array.ForEach(_world.Nodes, node => Put(node, step.ToPut()));
            Run("lset k 0 changed");
            Run("llen k").ShouldBe("2000");
            Rest();
        }

        Put(Owners[1], UploadCommit.ToPut(), w: 3);
        Array.ForEach(_world.Nodes, _world.Restart);
        Rest();

        (Run("llen k"), Run("lindex k 0"), Run("lindex k -1"), Run("ttl k")).ShouldBe(("4000", "new0", "new3999", "-1"));
        Get(Owners[2], new()).Value.Siblings.ShouldHaveSingleItem().WrittenAt!.Value.ToUnixTimeMilliseconds().ShouldBe(UploadMillis);
        RequireAgreement();
    }

    [Fact]
    public void A_repeated_commit_of_an_upload_keeps_later_writes()
    {
        Array.ForEach([.. UploadSteps(), UploadCommit], step => Put(Owners[0], step.ToPut(), w: 3));
        Run("rpush k later");

        Put(Owners[0], UploadCommit.ToPut());

        Run("llen k").ShouldBe("4001");
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("silence")]
    [InlineData("refusal")]
    public void A_broken_upload_leaves_the_old_value_and_no_pages(string cause)
    {
        Run("rpush k old");
        Array.ForEach(UploadSteps(), step => Put(Owners[0], step.ToPut()));
        _world.Nodes.Sum(node => _world.Stores[node].Keys(StoreSpace.Pages)).ShouldBeGreaterThan(10);

        if (cause == "restart")
            Array.ForEach(_world.Nodes, _world.Restart);
        else if (cause == "refusal")
            ErrorOf(PieceOf(UploadCommit.Number, "no JSON"))!.Code.ShouldBe(KvErrorCode.InvalidUpdate);
        _world.Adopt(_world.Topology with { Epoch = 3 });
        _world.Advance(TimeSpan.FromSeconds(cause == "silence" ? 70 : 15));

        ErrorOf(UploadCommit)!.Detail.ShouldContain("earlier pieces");
        Run("llen k").ShouldBe("1");
        _world.Nodes.Sum(node => _world.Stores[node].Keys(StoreSpace.Pages)).ShouldBe(0);

        KvError? ErrorOf(UploadStep step) => _world.Wait<PutResponse>(
            _world.Ask(Owners[0], caller => new GatewayPutRequest(OrderWorld.Key, step.ToPut(), new(), caller))).Result.Error;
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(3, 0)]
    [InlineData(3, -1)]
    [InlineData(3000, 1)]
    [InlineData(1000 * UploadPieces, 1)]
    [InlineData(1000 * UploadPieces, -1)]
    public void A_list_that_is_restored_on_both_sides_of_a_split_is_not_doubled(int length, int secondsLater)
    {
        Fill(2000, "rpush", "old#");
        _world.Split(Owners[2]);

        Restore(Owners[2]);
        _world.WallNow += TimeSpan.FromSeconds(secondsLater);
        Restore(Owners[1]);
        _world.Heal();
        Rest();

        Run("llen k").ShouldBe($"{length}");
        RequireAgreement();

        void Restore(NodeId node)
        {
            PutRequest[] puts = length == 1000 * UploadPieces
                ? [.. UploadSteps().Append(UploadCommit).Select(static step => step.ToPut())]
                : [CopyOf($"[{string.Join(',', Enumerable.Repeat("\"new\"", length))}]")];
            Array.ForEach(puts, put => Put(node, put, w: 1));
        }
    }

    [Fact]
    public void The_later_of_two_restored_counters_wins_whichever_node_has_forwarded_it()
    {
        _world.Split(Owners[2]);
        Put(Owners[2], CopyOf("""{"$counter":5}"""), w: 1);
        _world.WallNow += TimeSpan.FromSeconds(1);
        foreach (NodeId node in Owners[..2])
            Put(node, CopyOf("""{"$counter":7}"""));

        _world.Heal();

        Encoding.UTF8.GetString(Get(Owners[2], new(R: 3)).Value.Siblings.ShouldHaveSingleItem().Value.Span).ShouldBe("""{"$counter":7}""");
        new PageStore(_world.Stores[Owners[0]], new PageOptions()).Read(Stored).Seen.Newest.Length.ShouldBe(1);
    }

    [Fact]
    public void An_upload_that_another_restore_has_overtaken_must_start_again_and_then_wins_against_a_later_clock()
    {
        Array.ForEach(UploadSteps(), step => Put(Owners[0], step.ToPut()));
        _world.WallNow += TimeSpan.FromSeconds(1);
        Put(Owners[0], CopyOf("[1]"));
        _world.WallNow -= TimeSpan.FromSeconds(1);

        _world.Wait<PutResponse>(_world.Ask(Owners[0], to => new GatewayPutRequest(OrderWorld.Key, UploadCommit.ToPut(), new(), to)))
            .Result.Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.UpdateFailed);
        Array.ForEach([.. UploadSteps(), UploadCommit], step => Put(Owners[0], step.ToPut(), w: 3));

        Run("llen k").ShouldBe("4000");
    }

    private static PutRequest CopyOf(string json) =>
        new(Encoding.UTF8.GetBytes(json), ContentTypes.Structured, LastWriteWins: true) { WrittenAt = DateTimeOffset.UnixEpoch.AddDays(1) };

    private static UploadStep[] UploadSteps() =>
    [
        new(UploadVerb.Begin, UploadCommit.Id, 0),
        PieceOf(1, "[]", ContentTypes.Structured),
        .. Enumerable.Range(0, 1000 * UploadPieces).Select(static number => $"\"new{number}\"").Chunk(1000)
            .Select(static (values, at) => PieceOf(at + 2, $$"""[{"op":"push","path":"","values":[{{string.Join(',', values)}}]}]""")),
    ];

    private static UploadStep PieceOf(int number, string json, string type = ContentTypes.Update) =>
        new(UploadVerb.Add, UploadCommit.Id, number) { Content = new ValueContent(Encoding.UTF8.GetBytes(json), type, UploadMillis) };
}

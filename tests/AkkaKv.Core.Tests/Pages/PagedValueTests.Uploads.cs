using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Tests.Ordering;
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
        _world.Adopt(_world.Topology with { Epoch = 3, Formats = Core.Ring.FormatLevel.OrderedWrites });
        _world.Advance(TimeSpan.FromSeconds(cause == "silence" ? 70 : 15));

        ErrorOf(UploadCommit)!.Detail.ShouldContain("earlier pieces");
        Run("llen k").ShouldBe("1");
        _world.Nodes.Sum(node => _world.Stores[node].Keys(StoreSpace.Pages)).ShouldBe(0);

        KvError? ErrorOf(UploadStep step) => _world.Wait<PutResponse>(
            _world.Ask(Owners[0], caller => new GatewayPutRequest(OrderWorld.Key, step.ToPut(), new(), caller))).Result.Error;
    }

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

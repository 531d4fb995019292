using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Client.Tests.Api;

/// <summary>The texts of the API's enums are public: URLs, JSON and command lines of earlier releases use them.</summary>
public sealed class EnumTextTests
{
    [Fact]
    public void Texts_of_earlier_releases_stay()
    {
        EnumText.All<ChangeKind>().ShouldBe(["join", "leave", "replace", "weight", "zone", "move", "replicas"]);
        EnumText.All<TopologyPhase>().ShouldBe(["settled", "write-both-read-old", "write-both-read-new", "write-new"]);
        EnumText.All<MemberState>().ShouldBe(["unknown", "reachable", "suspected", "disconnected"]);
        EnumText.All<RepairState>().ShouldBe(["unknown", "none", "running", "done"]);
        EnumText.All<KvOutcome>().ShouldBe(["not-attempted", "indeterminate"]);
        EnumText.All<IdScheme>().ShouldBe(["snowflake", "uuid-v4", "uuid-v7", "ticket", "increment"]);
    }

    [Fact]
    public void Error_names_of_earlier_releases_stay() => EnumText.All<KvErrorCode>().ShouldBe(
    [
        "invalid-bucket", "invalid-key", "value-too-large", "invalid-metadata", "invalid-quorum", "invalid-timeout", "invalid-context",
        "too-many-siblings", "not-enough-replicas", "quorum-not-reached", "store-read-only", "busy", "not-ready", "data-corrupt",
        "ids-unavailable", "invalid-count", "too-many-actors", "change-refused", "no-plan", "object-too-large",
        "insufficient-storage", "no-checkpoint", "precondition-failed", "invalid-update", "update-failed", "unauthenticated", "forbidden",
        "collection-too-large",
    ]);

    [Fact]
    public void Json_uses_the_same_texts_and_refuses_others()
    {
        JsonSerializer.Serialize(TopologyPhase.WriteBothReadOld).ShouldBe("\"write-both-read-old\"");
        JsonSerializer.Deserialize<ChangeKind>("\"leave\"").ShouldBe(ChangeKind.Leave);
        Should.Throw<JsonException>(() => JsonSerializer.Deserialize<ChangeKind>("\"Leave\""));
        Should.Throw<JsonException>(() => JsonSerializer.Deserialize<ChangeKind>("1"));
    }

    [Fact]
    public void A_failed_result_throws_its_error_and_prints_it()
    {
        KvResult<IdBatch> failed = RequestErrors.IdCount(0);

        failed.IsSuccess.ShouldBeFalse();
        failed.TryGetValue(out _, out KvError? error).ShouldBeFalse();
        Should.Throw<AkkaKvException>(() => failed.Value).Error.ShouldBe(error);
        failed.ToString().ShouldStartWith("invalid-count: ");
        Should.Throw<InvalidOperationException>(() => default(KvResult<IdBatch>).Value);
    }
}

using System.Text.Json;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Tests.Access;

public sealed class AccessDocumentTests
{
    [Fact]
    public void Unknown_and_repeated_fields_are_refused()
    {
        byte[] json = AccessDocument.Empty("c", DateTimeOffset.UnixEpoch).Encode();

        AccessDocument.Decode(json).Cluster.ShouldBe("c");
        Should.Throw<JsonException>(() => AccessDocument.Decode([.. json[..^1], .. ",\"banned\":[]}"u8]));
        Should.Throw<JsonException>(() => AccessDocument.Decode([.. json[..^1], .. ",\"revoked\":[]}"u8]));
    }

    [Fact]
    public void A_newer_format_is_reported_instead_of_its_unknown_fields() =>
        Should.Throw<JsonException>(() => AccessDocument.Decode("""{"format":3,"banned":[]}"""u8)).Message.ShouldContain("only formats 1 and 2");
}

using AkkaKv.Api;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;

namespace AkkaKv.Redis.Tests.Execution;

public sealed class ProgramCodecTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("65537")]
    public void A_forwarded_EXEC_keeps_its_watch_also_of_an_absent_strong_key(string? version)
    {
        UsedKey[] keys = [new(EntryKey.FromText("strong:db16", "k"), version)];

        ProgramCodec.KeysOf(ProgramCodec.RequestOf(keys)).ShouldBe(keys);
    }
}
